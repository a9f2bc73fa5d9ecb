// Delivers one true exit for each watch that an actor carries to another node.
//
// For a short time both nodes watch on the actor's behalf, and the source forwards what it hears. The first notice is
// delivered and the second is dropped, because by then the actor may be watching a successor. If the watched actor
// ended before the target asked, the target finds `never-existed`; that notice waits for the source's true cause.
import { capturedPaths } from '../../../runtime/migration/captured.ts'
import { NEVER_EXISTED } from '../../../runtime/protocol/exit.ts'
import type { Timers } from '../../../runtime/contracts/clock.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'

/** How long after a move its source goes on watching. */
export const watchOverlapMs = 1_000
/** How long after a move its target expects the source's notices. */
const forwardedWithinMs = 5 * watchOverlapMs

export interface WatchPair {
  readonly watcher: string
  readonly path: string
}

interface CarriedWatch extends WatchPair {
  /** `missing`: this node has not found the watched actor. */
  phase: 'watching' | 'missing' | 'notified'
}

export interface CarriedWatchesDeps {
  timers(): Timers
  unwatch(watch: WatchPair): void
  deliver(watch: WatchPair, exit: Exit): void
}

export function watchesIn(captured: Captured): WatchPair[] {
  return capturedPaths(captured).flatMap((watcher, index) =>
    (captured.cells[index]?.watches ?? []).map((path) => ({ watcher, path })),
  )
}

export class CarriedWatches {
  readonly #deps: CarriedWatchesDeps
  readonly #watches = new Map<string, CarriedWatch>()

  constructor(deps: CarriedWatchesDeps) {
    this.#deps = deps
  }

  /** Call before a subtree is restored here, and call the result once its move has committed or failed. */
  expect(captured: Captured): (hasArrived: boolean) => void {
    const watches = watchesIn(captured).map(({ watcher, path }): CarriedWatch => ({
      watcher,
      path,
      phase: 'watching',
    }))
    for (const watch of watches) this.#watches.set(watchKey(watch), watch)
    return (hasArrived) => {
      const timers = this.#deps.timers()
      if (!hasArrived) for (const watch of this.#take(watches)) this.#deps.unwatch(watch)
      else if (watches.length > 0) timers.alarm(timers.now() + forwardedWithinMs, () => this.#expire(watches))
    }
  }

  has(watch: WatchPair): boolean {
    return this.#watches.has(watchKey(watch))
  }

  /** Handles an exit that this node has found itself, for any watch. */
  heard(pair: WatchPair, exit: Exit): void {
    const watch = this.#watches.get(watchKey(pair))
    if (watch !== undefined && watch.phase !== 'notified')
      watch.phase = exit.cause === 'never-existed' ? 'missing' : 'notified'
    if (watch?.phase !== 'missing') this.#deps.deliver(pair, exit)
  }

  /** Handles an exit that the watcher's former node has forwarded. */
  forwarded(pair: WatchPair, exit: Exit): void {
    const watch = this.#watches.get(watchKey(pair))
    if (watch === undefined || watch.phase === 'notified') return
    watch.phase = 'notified'
    this.#deps.unwatch(watch)
    this.#deps.deliver(watch, exit)
  }

  /** The actor has ended the watch, so a forwarded exit must not reach its next watch of that path. */
  cancelled(pair: WatchPair): void {
    const watch = this.#watches.get(watchKey(pair))
    if (watch !== undefined) watch.phase = 'notified'
  }

  #expire(watches: readonly CarriedWatch[]): void {
    for (const watch of this.#take(watches))
      if (watch.phase === 'missing') this.#deps.deliver(watch, NEVER_EXISTED)
  }

  /** Removes and returns those that no later move has replaced. */
  #take(watches: readonly CarriedWatch[]): CarriedWatch[] {
    const current = watches.filter((watch) => this.#watches.get(watchKey(watch)) === watch)
    for (const watch of current) this.#watches.delete(watchKey(watch))
    return current
  }
}

export function watchKey({ watcher, path }: WatchPair): string {
  return `${watcher}\n${path}`
}
