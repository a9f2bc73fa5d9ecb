// A bounded cache of recent root exits, for watchers that subscribe late.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'

/** Maximum cached exits. */
export const exitsKeptMax = 1_024

export class LastExits {
  /** By path, oldest first. */
  readonly #exits = new BoundedMap<string, Exit>(exitsKeptMax)

  at(rootPath: string): Exit | undefined {
    return this.#exits.get(rootPath)
  }

  record(rootPath: string, exit: Exit): void {
    this.#exits.refresh(rootPath, exit)
  }

  /** Called when a new root takes the path. */
  forget(rootPath: string): void {
    this.#exits.delete(rootPath)
  }

  /** Called when other nodes have taken over the roots, which makes local exits stale. */
  clear(): void {
    this.#exits.clear()
  }
}
