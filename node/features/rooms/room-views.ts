// Computes the views of an entity with transient state in its own thread, since no other has that state.
import { outOfContext } from '../../../runtime/cell/context.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { ViewRound } from '../live-views/view-round.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Reading, Shown } from '../live-views/view-round.ts'
import type { LinkId, RoomOutput, WatchRequest } from './room-protocol.ts'

/** The least average time between two views of an entity with transient state. */
export const transientViewMsMin = 50
/** More than one period, so that a tick of the same period carries each view, whatever its phase. */
const earlyMsMost = 1.5 * transientViewMsMin
/** Patches are split into outputs of about this size. */
const outputCharacters = 262_144

export interface ViewSource {
  /** Undefined while a running handler hides the committed state. Its end calls `changed`. */
  read(): Reading | undefined
  emit(link: LinkId, output: RoomOutput): void
}

interface RemoteWatcher extends WatchRequest {
  shown: Shown | undefined
}

export class RoomViews {
  readonly #clock: Clock
  readonly #source: ViewSource
  readonly #watchers = new Map<LinkId, Map<number, RemoteWatcher>>()
  #alarm: Alarm | undefined
  #earliestMs = 0

  constructor(clock: Clock, source: ViewSource) {
    this.#clock = clock
    this.#source = source
  }

  get isWatched(): boolean {
    return this.#watchers.size > 0
  }

  has(link: LinkId): boolean {
    return this.#watchers.has(link)
  }

  add(link: LinkId, watches: readonly WatchRequest[]): void {
    const watchers = this.#watchers.get(link) ?? new Map<number, RemoteWatcher>()
    for (const request of watches) watchers.set(request.watch, { ...request, shown: undefined })
    this.#watchers.set(link, watchers)
    this.changed()
  }

  /** Without `watch`, all of the link's. */
  remove(link: LinkId, watch?: number): void {
    const watchers = this.#watchers.get(link)
    if (watch === undefined || (watchers?.delete(watch) === true && watchers.size === 0))
      this.#watchers.delete(link)
  }

  changed(): void {
    if (this.#alarm !== undefined || this.#watchers.size === 0) return
    const nowMs = this.#clock.now()
    // A busy room keeps a fixed rhythm, so that a tick of the same period is never skipped through drift.
    const atMs = nowMs - this.#earliestMs < transientViewMsMin ? this.#earliestMs : nowMs
    this.#earliestMs = atMs + transientViewMsMin
    this.#alarm = outOfContext(() => this.#clock.alarm(Math.max(atMs, nowMs), () => this.publish()))
  }

  /** Sends the pending view right after the room's own tick. It takes the place of the alarm's, so the rate stays. */
  ticked(): void {
    const dueMs = this.#earliestMs - transientViewMsMin
    if (this.#alarm !== undefined && dueMs - this.#clock.now() <= earlyMsMost)
      outOfContext(() => this.#clock.soon(() => this.publish()))
  }

  /** Sends a pending change now. */
  publish(): void {
    if (this.#alarm === undefined) return
    this.#alarm.cancel()
    this.#alarm = undefined
    const reading = this.#source.read()
    if (reading === undefined) return
    const round = new ViewRound(reading, { isFlat: true })
    for (const [link, watchers] of this.#watchers) {
      const patches: (readonly [number, string | Fault])[] = []
      let characters = 0
      for (const watcher of watchers.values()) {
        const patch = patchFor(round, watcher)
        if (patch === undefined) continue
        patches.push([watcher.watch, patch])
        if (typeof patch === 'string') characters += patch.length
        else this.remove(link, watcher.watch)
        if (characters < outputCharacters) continue
        this.#source.emit(link, { type: 'patches', patches: patches.splice(0) })
        characters = 0
      }
      if (patches.length > 0) this.#source.emit(link, { type: 'patches', patches })
    }
  }

  /** The links register their watches again with the next session. */
  clear(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#watchers.clear()
  }
}

function patchFor(round: ViewRound, watcher: RemoteWatcher): string | Fault | undefined {
  try {
    const before = watcher.shown
    watcher.shown = round.show(watcher.viewer, before)
    return round.frame(before, watcher.shown, watcher.isCompact)
  } catch (error) {
    return Fault.wrap(error, 'view-failed', 'Cannot compute a view')
  }
}
