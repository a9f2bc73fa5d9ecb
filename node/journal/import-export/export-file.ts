// Streams the lines of an export file, with a running checksum to detect truncation.
import { encodingOf } from '../../platform/text-encoding.ts'
import { crc32 } from 'node:zlib'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { diskReasonOf } from '../../../runtime/contracts/disk-fault.ts'
import { exportLineMax, malformed } from './export-line.ts'
import type { DiskFile, DurableDisk } from '../../../runtime/contracts/disk.ts'

/** Bytes that are read or written at once. */
export const pieceBytesMax = 262_144

const lineEnd = 10

/** Writes a new file; fails if it exists. */
export class ExportWriter {
  readonly #file: DiskFile
  readonly #path: string
  readonly #disk: DurableDisk
  #waiting: Buffer[] = []
  #waitingBytes = 0
  #offset = 0
  #crc = 0
  #lines = 0

  private constructor(disk: DurableDisk, path: string, file: DiskFile) {
    this.#disk = disk
    this.#path = path
    this.#file = file
  }

  /** @throws {Fault} `file-unwritable` */
  static async create(disk: DurableDisk, path: string): Promise<ExportWriter> {
    const file = await written(path, () => disk.open(path, 'create'))
    return new ExportWriter(disk, path, file)
  }

  /** Line count and hexadecimal CRC-32 so far. */
  get sum(): { readonly lines: number; readonly crc32: string } {
    return { lines: this.#lines, crc32: hex(this.#crc) }
  }

  /** Bytes so far. */
  get bytes(): number {
    return this.#offset + this.#waitingBytes
  }

  /**
   * Buffers a line and flushes when the buffer is full.
   * @throws {Fault} `file-unwritable`
   */
  async write(text: string): Promise<void> {
    const bytes = Buffer.from(`${text}\n`)
    this.#crc = crc32(bytes, this.#crc)
    this.#lines++
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.byteLength
    if (this.#waitingBytes >= pieceBytesMax) await this.#flush()
  }

  /**
   * Flushes, syncs and closes the file.
   * @throws {Fault} `file-unwritable`
   */
  async finish(): Promise<void> {
    await this.#flush()
    await written(this.#path, async () => {
      await this.#file.sync()
      await this.#file.close()
    })
  }

  /** Deletes the partial file. Never throws. */
  async discard(): Promise<void> {
    await this.#file.close().catch(() => {})
    await this.#disk.remove(this.#path).catch(() => {})
  }

  async #flush(): Promise<void> {
    const bytes = Buffer.concat(this.#waiting)
    this.#waiting = []
    this.#waitingBytes = 0
    await written(this.#path, async () => {
      let at = 0
      while (at < bytes.byteLength) at += await this.#file.write(bytes.subarray(at), this.#offset + at)
    })
    this.#offset += bytes.byteLength
  }
}

/** One line as it was read. */
export interface ReadLine {
  readonly text: string
  /** From 1. */
  readonly number: number
  /** Checksum of all bytes before this line. */
  readonly crc: string
  /** Bytes up to its end. */
  readonly end: number
  /** Whether the line ends with a newline. */
  readonly isEnded: boolean
}

/** Reads a file line by line; the bytes of one line at a time are in memory. */
export class ExportReader {
  readonly #file: DiskFile
  readonly #path: string
  readonly bytes: number

  private constructor(path: string, file: DiskFile, bytes: number) {
    this.#path = path
    this.#file = file
    this.bytes = bytes
  }

  /** @throws {Fault} `file-unreadable` */
  static async open(disk: DurableDisk, path: string): Promise<ExportReader> {
    return await readable(path, async () => {
      const file = await disk.open(path, 'read')
      return new ExportReader(path, file, await file.size())
    })
  }

  /** @throws {Fault} `file-unreadable` */
  async whole(): Promise<Uint8Array> {
    return Buffer.concat(await Array.fromAsync(this.#pieces()))
  }

  /** From the beginning, each time. @throws {Fault} `file-unreadable` `export-malformed` a line is too long, or no UTF-8 */
  async *lines(): AsyncGenerator<ReadLine, void, void> {
    const decoder = new TextDecoder('utf-8', { fatal: true })
    const sum = { crc: 0, number: 0, end: 0 }
    for await (const bytes of this.#rawLines()) {
      sum.number++
      const isEnded = sum.end + bytes.byteLength < this.bytes
      sum.end = Math.min(this.bytes, sum.end + bytes.byteLength + 1)
      if (bytes.byteLength > exportLineMax)
        throw malformed(sum.number, 1, `it is longer than ${exportLineMax} bytes`)
      // The checksum covers the lines as written: no byte order mark, carriage returns or blank lines.
      const text = decoded(decoder, bytes, sum.number).trimEnd()
      if (text === '') continue
      yield { text, number: sum.number, crc: hex(sum.crc), end: sum.end, isEnded }
      sum.crc = crc32(`${text}\n`, sum.crc)
    }
  }

  /** Stops after a line that exceeds the limit. */
  async *#rawLines(): AsyncGenerator<Buffer, void, void> {
    let rest: Buffer[] = []
    let restBytes = 0
    for await (const piece of this.#pieces()) {
      let from = 0
      for (let at = piece.indexOf(lineEnd); at >= 0; at = piece.indexOf(lineEnd, from)) {
        yield Buffer.concat([...rest, piece.subarray(from, at)])
        rest = []
        restBytes = 0
        from = at + 1
      }
      rest.push(piece.subarray(from))
      restBytes += piece.byteLength - from
      if (restBytes > exportLineMax) break
    }
    if (restBytes > 0) yield Buffer.concat(rest)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file.close()
  }

  async *#pieces(): AsyncGenerator<Buffer, void, void> {
    for (let offset = 0; ;) {
      const piece = Buffer.alloc(pieceBytesMax)
      const at = offset
      const count = await readable(this.#path, () => this.#file.read(piece, at))
      if (count > 0) yield piece.subarray(0, count)
      offset += count
      if (count < piece.byteLength) return
    }
  }
}

function decoded(decoder: InstanceType<typeof TextDecoder>, bytes: Buffer, number: number): string {
  try {
    return decoder.decode(bytes)
  } catch {
    throw malformed(
      number,
      1,
      encodingOf(bytes) === 'utf-8' ? 'invalid UTF-8' : 'it is UTF-16; save it as UTF-8',
    )
  }
}

function hex(crc: number): string {
  return crc.toString(16).padStart(8, '0')
}

async function written<T>(path: string, write: () => Promise<T>): Promise<T> {
  try {
    return await write()
  } catch (error) {
    throw new Fault('file-unwritable', `Cannot write "${escapeText(path, 300)}": ${diskReasonOf(error)}`, {
      hint: 'Choose a new file in a writable folder with enough free space.',
      cause: error,
    })
  }
}

async function readable<T>(path: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (error) {
    throw new Fault('file-unreadable', `Cannot read "${escapeText(path, 300)}": ${diskReasonOf(error)}`, {
      hint: 'Check the path and its permissions.',
      cause: error,
    })
  }
}
