// An in-memory `Disk` for tests.
import { Fault } from '../../runtime/faults/fault.ts'
import type { Disk } from '../../runtime/contracts/disk.ts'

/** Stores files by path; folders are implicit. */
export class MemoryDisk implements Disk {
  readonly files: Map<string, string>
  /** Makes all writes fail. */
  isFull = false

  constructor(files: Readonly<Record<string, string>> = {}) {
    this.files = new Map(Object.entries(files))
  }

  async read(path: string, bytesMax: number): Promise<string> {
    const text = this.files.get(path)
    if (text === undefined) {
      const reason = (await this.list(path)).length > 0 ? 'it is not a regular file' : 'it does not exist'
      throw new Fault('file-unreadable', `Cannot read "${path}": ${reason}`, {
        hint: 'Check its path and permissions.',
      })
    }
    if (Buffer.byteLength(text) <= bytesMax) return text
    throw new Fault('file-unreadable', `Cannot read "${path}": it has more than ${bytesMax} bytes`, {
      hint: 'Check its path and permissions.',
    })
  }

  async append(path: string, text: string): Promise<void> {
    await this.replace(path, `${this.files.get(path) ?? ''}${text}`)
  }

  async replace(path: string, text: string): Promise<void> {
    if (this.isFull || (await this.list(path)).length > 0) {
      throw new Fault('file-unwritable', `Cannot write "${path}": the disk is full`, {
        hint: 'Check the folder and its permissions.',
      })
    }
    this.files.set(path, text)
  }

  async list(path: string): Promise<string[]> {
    const folder = path.endsWith('/') ? path : `${path}/`
    const inside = [...this.files.keys()]
      .filter((file) => file.startsWith(folder))
      .map((file) => file.slice(folder.length))
    return [
      ...new Set(inside.map((rest) => (rest.includes('/') ? `${rest.slice(0, rest.indexOf('/'))}/` : rest))),
    ].toSorted()
  }
}
