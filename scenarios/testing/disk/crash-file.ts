// An open file of a CrashDisk.
import { checkOffset, diskFault } from '../../../runtime/contracts/disk-fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import type { DiskFile, OpenMode } from '../../../runtime/contracts/disk.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { DiskFaultInjector, InjectedDiskFault, DiskOp } from './fault-injector.ts'
import type { LayeredFile } from './layered-file.ts'

export class CrashFile implements DiskFile {
  readonly #injector: DiskFaultInjector
  readonly #file: LayeredFile
  readonly #path: string
  readonly #mode: OpenMode
  #closed: Promise<void> | undefined

  constructor(injector: DiskFaultInjector, file: LayeredFile, path: string, mode: OpenMode) {
    this.#injector = injector
    this.#file = file
    this.#path = path
    this.#mode = mode
  }

  write(bytes: Uint8Array, offset: number): Promise<number> {
    checkOffset(offset)
    return this.#pass('write', bytes.byteLength, {
      begin: ({ short = Infinity }) => {
        this.#checkWritable('write')
        const taken = bytes.slice(0, Math.max(1, short))
        this.#put(taken, offset)
        return () => {
          const isSame = Buffer.compare(taken, bytes.subarray(0, taken.byteLength)) === 0
          invariant(isSame, 'Bytes were changed while they were being written')
          return taken.byteLength
        }
      },
      fail: ({ written = 0 }) => this.#put(bytes.slice(0, written), offset),
    })
  }

  read(into: Uint8Array, offset: number): Promise<number> {
    checkOffset(offset)
    return this.#pass('read', into.byteLength, { begin: () => () => this.#file.visible.read(into, offset) })
  }

  sync(): Promise<void> {
    return this.#pass('sync', 0, {
      begin: () => {
        const last = this.#file.lastChange
        return () => this.#file.sync(last)
      },
      fail: ({ pending = 'kept' }) => this.#file.failSync(this.#file.lastChange, pending),
    })
  }

  truncate(length: number): Promise<void> {
    checkOffset(length)
    return this.#pass('truncate', length, {
      begin: () => {
        this.#checkWritable('truncate')
        this.#file.change({ kind: 'resize', length })
        return () => {}
      },
    })
  }

  size(): Promise<number> {
    return this.#pass('size', 0, { begin: () => () => this.#file.visible.length })
  }

  close(): Promise<void> {
    this.#closed ??= this.#injector.pass({ op: 'close', path: this.#path, begin: () => () => {} })
    return this.#closed
  }

  #pass<T>(op: DiskOp, bytes: number, deps: Parts<T>): Promise<T> {
    if (this.#closed === undefined) return this.#injector.pass({ op, path: this.#path, bytes, ...deps })
    return Promise.reject(this.#fault(op, 'it was closed'))
  }

  #put(bytes: Uint8Array, offset: number): void {
    if (bytes.byteLength > 0) this.#file.change({ kind: 'write', offset, bytes })
  }

  #checkWritable(op: DiskOp): void {
    if (this.#mode === 'read') throw this.#fault(op, 'it was opened for reading')
  }

  #fault(op: DiskOp, reason: string): Fault {
    return diskFault(op, this.#path, 'other', { reason })
  }
}

interface Parts<T> {
  readonly begin: (injected: InjectedDiskFault) => () => T
  readonly fail?: (injected: InjectedDiskFault) => void
}
