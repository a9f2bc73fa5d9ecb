// Remembers which roots have just moved, because a list of all threads' actors can miss them.
import type { Clock } from '../../../runtime/contracts/clock.ts'

/** Longer than a command waits for the answers of threads and nodes. */
const rememberedMs = 5_000

export class RecentMoves {
  readonly #clock: () => Pick<Clock, 'now'>
  /** A root's move to another node includes moves between threads, so one path can occur twice. */
  readonly #running = new Set<{ readonly path: string }>()
  /** When each root's last move ended, oldest first. */
  readonly #endedMs = new Map<string, number>()

  constructor(clock: () => Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  /** The roots that are leaving a thread of this node, or have just left one. */
  paths(): string[] {
    this.#forgetOld()
    return [...new Set([...[...this.#running].map(({ path }) => path), ...this.#endedMs.keys()])]
  }

  /** Dispose of the result when the move is over. */
  begin(path: string): Disposable {
    const move = { path }
    this.#running.add(move)
    return {
      [Symbol.dispose]: () => {
        this.#running.delete(move)
        this.#endedMs.delete(path)
        this.#endedMs.set(path, this.#clock().now())
        this.#forgetOld()
      },
    }
  }

  #forgetOld(): void {
    const sinceMs = this.#clock().now() - rememberedMs
    for (const [path, endedMs] of this.#endedMs) {
      if (endedMs >= sinceMs) return
      this.#endedMs.delete(path)
    }
  }
}
