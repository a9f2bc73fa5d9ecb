// Tries events on a copy of the state before they are stored, since one that throws would fail every later recovery.
import { Fault } from '../../faults/fault.ts'
import { isRef } from '../../messaging/ref.ts'
import { copyData } from '../../base/copy-data.ts'
import { appliedTo } from './replay.ts'
import type { JournalEvent } from '../../contracts/commit.ts'
import type { ReplayOf } from './replay.ts'

interface Copy {
  state: unknown
}

/** Thrown for a class instance or a function, which an event would change in the real state too. */
const uncopyable = new Error('The state cannot be copied')

export class EventTrial {
  readonly #of: ReplayOf
  /** Follows the state event by event. It can be made again, so it need not double the actor's memory. */
  #copy: WeakRef<Copy> | undefined = undefined
  /** False once the state has held something that cannot be copied. */
  #isPossible = true
  /** Events that passed, and that the state does not reflect yet; one list for each record. */
  readonly unapplied: (readonly JournalEvent[])[] = []

  constructor(of: ReplayOf) {
    this.#of = of
  }

  /** @returns the fault if the events cannot follow the state and those that are unapplied */
  problemWith(state: unknown, seq: number, events: readonly JournalEvent[]): Fault | undefined {
    if (!this.#isPossible) return undefined
    const kept = this.#copy?.deref()
    let copy = kept
    try {
      copy ??= { state: copyData(state, onlyData) }
      for (const event of kept === undefined ? [...this.unapplied.flat(), ...events] : events)
        copy.state = appliedTo(copy.state, this.#of, seq, [event[0], copyData(event[1], onlyData), event[2]])
      if (kept === undefined) this.#copy = new WeakRef(copy)
      return undefined
    } catch (error) {
      this.discard()
      // A payload that cannot be copied is refused by the codec, and says nothing about later events.
      this.#isPossible = copy !== undefined
      if (!Fault.is(error)) return undefined
      // A handler may have changed the state outside an event, so only a new copy can refuse.
      return kept === undefined ? error : this.problemWith(state, seq, events)
    }
  }

  /** Call when events that passed were not stored. */
  discard(): void {
    this.#copy = undefined
  }
}

const onlyData = {
  kept(value: object): void {
    if (!isRef(value) && !(value instanceof Error) && !(value instanceof RegExp)) throw uncopyable
  },
}
