// Puts a link's parcels in order across a room's sessions, and detects that one is missing.
//
// Within a session, parcels have consecutive numbers. Sessions run in different threads, so the first parcels of one may
// overtake the `end` of the one before. They wait for that `end`, which never comes if the earlier owner was lost.
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { AppClock } from '../../platform/app-clock.ts'
import type { Parcel, RoomOutput } from './room-protocol.ts'

/** How long a new session's parcels wait for the end of the previous session. */
const overtakeMs = 1_000

type Arrival = readonly [parcel: Parcel, channel: string]

type Phase =
  | { readonly name: 'between' }
  | {
      readonly name: 'running'
      readonly session: string
      next: number
      readonly early: Arrival[]
      wait?: Alarm
    }

export interface OrderListener {
  output(output: RoomOutput): void
  gap(): void
}

export class LinkOrder {
  /** That of the last output. */
  channel: string | undefined
  readonly #clock: AppClock
  readonly #listener: OrderListener
  #phase: Phase = { name: 'between' }

  constructor(clock: AppClock, listener: OrderListener) {
    this.#clock = clock
    this.#listener = listener
  }

  get isRunning(): boolean {
    return this.#phase.name === 'running'
  }

  receive(parcel: Parcel, channel: string): void {
    const [, , session, number, output] = parcel
    if (this.#phase.name === 'between') this.#phase = { name: 'running', session, next: 0, early: [] }
    const phase = this.#phase
    if (session !== phase.session) {
      phase.early.push([parcel, channel])
      phase.wait ??= this.#clock.after(overtakeMs, () => this.#listener.gap())
      return
    }
    if (number !== phase.next++) return this.#listener.gap()
    this.channel = channel
    if (output.type !== 'end') return this.#listener.output(output)
    phase.wait?.cancel()
    this.#phase = { name: 'between' }
    this.#listener.output(output)
    for (const arrival of phase.early) this.receive(...arrival)
  }
}
