// Detects changes to a set of files. Polling also sees files that are replaced, created later, or on a network mount.
import { statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const pollMs = 100

/** Differs whenever the file's content may differ. */
export function stampOf(path: string): string {
  try {
    const { ino, size, mtimeMs } = statSync(path)
    return `${ino} ${size} ${mtimeMs}`
  } catch {
    return 'missing'
  }
}

export class FileWatcher {
  readonly #stamps = new Map<string, string>()

  /** @param stamp taken before the file was read, so that no change is missed */
  add(path: string, stamp: string = stampOf(path)): void {
    if (!this.#stamps.has(path)) this.#stamps.set(path, stamp)
  }

  /** Resolves with the changed files once writing has paused, or with none when the signal aborts. */
  async changes(signal: AbortSignal): Promise<string[]> {
    const changed = new Set<string>()
    while (!signal.aborted) {
      const found = this.#poll()
      if (found.length === 0 && changed.size > 0) return [...changed]
      for (const path of found) changed.add(path)
      await sleep(changed.size > 0 ? pollMs / 4 : pollMs)
    }
    return []
  }

  #poll(): string[] {
    const changed = []
    for (const [path, old] of this.#stamps) {
      const stamp = stampOf(path)
      if (stamp === old) continue
      this.#stamps.set(path, stamp)
      changed.push(path)
    }
    return changed
  }
}
