// Reports the paths that change in a folder. On Linux it watches each folder, since a recursive watch takes one per file.
import { watch } from 'node:fs'
import { join, posix, sep } from 'node:path'
import { messageOf } from '../../shared/values.ts'
import { isSkipped } from '../files/listing.ts'
import type { FSWatcher } from 'node:fs'

const recursive = process.platform !== 'linux'

export class FolderWatcher {
  /** Why some changes are not reported. */
  problem: string | undefined
  readonly #root: string
  readonly #onChange: (path: string) => void
  #watchers: FSWatcher[] = []

  /** `onChange` receives `.` if the path is unknown. */
  constructor(root: string, onChange: (path: string) => void) {
    this.#root = root
    this.#onChange = onChange
  }

  /** Watches the folders that `list` enters, in place of the earlier ones and without a gap. */
  async during<T>(list: (enter: (folder: string) => void) => Promise<T>): Promise<T> {
    const earlier = this.#watchers
    this.#watchers = []
    this.problem = undefined
    try {
      return await list((folder) => this.#watch(folder))
    } finally {
      for (const watcher of earlier) watcher.close()
    }
  }

  close(): void {
    for (const watcher of this.#watchers.splice(0)) watcher.close()
  }

  #watch(folder: string): void {
    if (recursive && folder !== '.') return
    try {
      const watcher = watch(join(this.#root, folder), { recursive, persistent: false }, (_, name) => {
        const path = name === null ? '.' : posix.join(folder, name.replaceAll(sep, '/'))
        if (path === '.' || !isSkipped(path)) this.#onChange(path)
      })
      this.#watchers.push(watcher.on('error', () => this.#onChange('.')))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') this.problem = messageOf(error)
    }
  }
}
