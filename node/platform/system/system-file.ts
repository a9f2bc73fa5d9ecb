// The `DiskFile` implementation backed by a file descriptor.
import { close, fdatasync, fstat, ftruncate, read, write, writeSync } from 'node:fs'
import { checkOffset, diskFault } from '../../../runtime/contracts/disk-fault.ts'
import { systemDiskFault } from '../disk-errors.ts'
import type { DiskFile } from '../../../runtime/contracts/disk.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'

/**
 * Writes up to this size are synchronous: copying to the page cache costs no more than a thread-pool round trip,
 * and only the sync waits for the disk.
 */
export const syncWriteBytesMax = 65_536

/**
 * Uses node:fs callbacks because `FileHandle` overhead would dominate an append's CPU cost. `close` waits for
 * pending calls: descriptors are reused, so a late write could reach another file.
 */
export class SystemFile implements DiskFile {
  readonly #fd: number
  readonly #path: string
  #inFlight = 0
  #closed: PromiseWithResolvers<void> | undefined = undefined

  /** @param fd an open regular file; this object takes ownership */
  constructor(fd: number, path: string) {
    this.#fd = fd
    this.#path = path
  }

  write(bytes: Uint8Array, offset: number): Promise<number> {
    checkOffset(offset)
    return this.#call<number>('write', (done) => {
      const end = (error: unknown, written: number): void => {
        // A zero-byte write would make the caller's loop spin.
        const isStuck = error === null && written === 0 && bytes.byteLength > 0
        done(isStuck ? { code: 'no byte written' } : error, written)
      }
      if (bytes.byteLength <= syncWriteBytesMax) this.#writeSync(bytes, offset, end)
      else write(this.#fd, bytes, 0, bytes.byteLength, offset, end)
    })
  }

  #writeSync(bytes: Uint8Array, offset: number, end: (error: unknown, written: number) => void): void {
    let written: number
    try {
      written = writeSync(this.#fd, bytes, 0, bytes.byteLength, offset)
    } catch (error) {
      end(error, 0)
      return
    }
    end(null, written)
  }

  async read(into: Uint8Array, offset: number): Promise<number> {
    checkOffset(offset)
    let filled = 0
    while (filled < into.byteLength) {
      const count = await this.#readOnce(into, filled, offset + filled)
      if (count === 0) break
      filled += count
    }
    return filled
  }

  sync(): Promise<void> {
    return this.#call<void>('sync', (done) => fdatasync(this.#fd, (error) => done(error, undefined)))
  }

  truncate(length: number): Promise<void> {
    checkOffset(length)
    return this.#call<void>('truncate', (done) => {
      ftruncate(this.#fd, length, (error) => done(error, undefined))
    })
  }

  size(): Promise<number> {
    return this.#call<number>('measure', (done) => {
      fstat(this.#fd, (error, stat) => done(error, error === null ? stat.size : 0))
    })
  }

  close(): Promise<void> {
    if (this.#closed === undefined) {
      this.#closed = Promise.withResolvers()
      if (this.#inFlight === 0) this.#close(this.#closed)
    }
    return this.#closed.promise
  }

  #readOnce(into: Uint8Array, at: number, offset: number): Promise<number> {
    return this.#call<number>('read', (done) => {
      read(this.#fd, into, at, into.byteLength - at, offset, done)
    })
  }

  #call<T>(attempted: string, start: (done: (error: unknown, value: T) => void) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#closed !== undefined) {
        reject(diskFault(attempted, this.#path, 'other', { reason: 'it was closed' }))
        return
      }
      this.#inFlight++
      start((error, value) => {
        this.#inFlight--
        if (error === null) resolve(value)
        else reject(this.#fault(attempted, error))
        if (this.#inFlight === 0 && this.#closed !== undefined) this.#close(this.#closed)
      })
    })
  }

  #close({ resolve, reject }: PromiseWithResolvers<void>): void {
    close(this.#fd, (error) => {
      if (error === null || error === undefined) resolve()
      else reject(this.#fault('close', error))
    })
  }

  /** After a failed sync, the durability of earlier writes is unknown. */
  #fault(attempted: string, error: unknown): Fault {
    return systemDiskFault(attempted, this.#path, error, attempted === 'sync' ? 'unknown' : 'known')
  }
}
