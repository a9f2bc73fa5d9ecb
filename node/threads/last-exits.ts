// A bounded cache of recent root exits, for watchers that subscribe late.
import type { Exit } from '../../runtime/exit.ts'

/** Maximum cached exits. */
export const exitsKeptMax = 1_024

export class LastExits {
  /** By path, oldest first. */
  readonly #exits = new Map<string, Exit>()

  at(top: string): Exit | undefined {
    return this.#exits.get(top)
  }

  note(top: string, exit: Exit): void {
    this.#exits.delete(top)
    this.#exits.set(top, exit)
    const [oldest] = this.#exits.keys()
    if (this.#exits.size > exitsKeptMax && oldest !== undefined) this.#exits.delete(oldest)
  }

  /** Called when a new root takes the path. */
  forget(top: string): void {
    this.#exits.delete(top)
  }

  /** Called when other nodes have taken over the roots, which makes local exits stale. */
  clear(): void {
    this.#exits.clear()
  }
}
