// Moves a seat to another socket without losing a message in either direction. The room ignores what a replaced socket
// sends, so the client joins through the new socket only when the room has all that went through the previous one.
//
// flushing: the previous socket delivers. What the client sends waits.
// joining:  the previous socket delivers until the room has replaced it. What the new one carries waits for that.
// replaced: the previous socket has delivered everything. The move ends when the new one reports the seat.
import type { ServerFrame } from '../protocol.ts'

export interface SeatMoveDeps {
  /** Starts the presence on the new socket. */
  join(): void
  deliver(frame: ServerFrame): void
  /** The move is over, and nothing waits any more. */
  ended(): void
}

interface Outgoing {
  send(): void
  /** A seat's own messages are dropped after an interruption, because earlier ones may be lost. */
  readonly isSeatMessage: boolean
}

export class SeatMove {
  /** The room's path. */
  readonly actor: string
  readonly #deps: SeatMoveDeps
  readonly #outgoing: Outgoing[] = []
  readonly #incoming: ServerFrame[] = []
  #phase: 'flushing' | 'joining' | 'replaced' = 'flushing'

  constructor(actor: string, deps: SeatMoveDeps) {
    this.actor = actor
    this.#deps = deps
  }

  /** Keeps a message to the room until the new socket has the seat. */
  defer(outgoing: Outgoing): void {
    this.#outgoing.push(outgoing)
  }

  fromPrevious(frame: ServerFrame): void {
    if (frame.type === 'data') this.#deps.deliver(frame)
    else if (frame.type === 'flushed') this.#join()
    else if (frame.type === 'replaced' && this.#phase === 'joining') {
      this.#phase = 'replaced'
      this.#finishIfSeated()
    }
  }

  fromCurrent(frame: ServerFrame): void {
    this.#incoming.push(frame)
    this.#finishIfSeated()
  }

  /** The previous socket no longer has the seat. @param interrupted is called if a message may have been lost */
  previousEnded(interrupted: () => void): void {
    if (this.#phase === 'replaced') return
    interrupted()
    this.#join()
    this.#finish(false)
  }

  /** The new socket has failed, or the client has left. Its other messages go on. */
  abandon(): void {
    this.#incoming.length = 0
    this.#finish(false)
  }

  #join(): void {
    if (this.#phase !== 'flushing') return
    this.#phase = 'joining'
    this.#deps.join()
  }

  #finishIfSeated(): void {
    if (this.#phase === 'replaced' && this.#incoming.some(({ type }) => type === 'subscribed'))
      this.#finish(true)
  }

  #finish(isWhole: boolean): void {
    this.#deps.ended()
    // Listeners may send further messages, which must not overtake these.
    for (const one of this.#outgoing.splice(0)) if (isWhole || !one.isSeatMessage) one.send()
    for (const frame of this.#incoming.splice(0)) this.#deps.deliver(frame)
  }
}
