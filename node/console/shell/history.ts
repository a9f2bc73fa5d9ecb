// Persistent command history. I/O errors are ignored.
import { join } from 'node:path'
import { Mutex } from '../../../runtime/base/mutex.ts'
import type { Disk } from '../../../runtime/contracts/disk.ts'

/** Lines that are kept. */
export const historyLinesMax = 1_000
/** Characters of a line that is kept. */
const lineMax = 4_000
/** A larger file is not loaded. */
const bytesMax = 4_000_000

/** The XDG state path; undefined without a home directory. */
export function historyPath(env: Readonly<Record<string, string | undefined>>): string | undefined {
  const state = env['XDG_STATE_HOME']
  if (state !== undefined && state.startsWith('/')) return join(state, 'troupe', 'history')
  const home = env['HOME']
  return home === undefined || home === '' ? undefined : join(home, '.local', 'state', 'troupe', 'history')
}

/** Appends each line immediately, so consoles can share the file. Only the owner can read it. */
export class History {
  readonly #disk: Disk
  readonly #path: string | undefined
  readonly #writing = new Mutex()

  constructor(disk: Disk, path: string | undefined) {
    this.#disk = disk
    this.#path = path
  }

  /** Returns lines newest first, as readline expects, and trims an overlong file. */
  async load(): Promise<string[]> {
    const path = this.#path
    if (path === undefined) return []
    const text = await this.#disk.read(path, bytesMax).catch(() => undefined)
    const lines = (text ?? '').split('\n').filter((line) => line !== '')
    const kept = lines.slice(-historyLinesMax)
    if (lines.length > historyLinesMax * 2)
      await this.#write(() => this.#disk.replace(path, `${kept.join('\n')}\n`))
    return kept.toReversed()
  }

  /** Lines that start with a space are not saved, which keeps secrets out of the file. */
  add(line: string): void {
    const path = this.#path
    if (path === undefined || line.trim() === '' || line.startsWith(' ') || line.length > lineMax) return
    void this.#write(() => this.#disk.append(path, `${line.replaceAll(/[\r\n]/g, ' ')}\n`))
  }

  /** Waits until all is written. */
  close(): Promise<void> {
    return this.#writing.idle()
  }

  #write(write: () => Promise<void>): Promise<void> {
    // History is best effort.
    return this.#writing.run(write).catch(() => {})
  }
}
