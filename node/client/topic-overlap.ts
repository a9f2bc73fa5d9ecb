// While a subscription moves, both sockets carry its messages. They have no ids, so repeats are matched by content.
// The previous socket delivers until it has ended. The new one then continues after what was delivered.
import type { ServerFrame } from './protocol.ts'

export class TopicOverlap {
  /** From the previous socket, and not yet seen on the new one. */
  readonly #delivered: string[] = []
  /** From the new socket; undefined once the previous one has ended. */
  #buffered: ServerFrame[] | undefined = []

  fromPrevious(frame: ServerFrame): void {
    this.#delivered.push(JSON.stringify(frame))
  }

  /** @returns whether to deliver it now */
  fromCurrent(frame: ServerFrame): boolean {
    if (this.#buffered !== undefined) {
      this.#buffered.push(frame)
      return false
    }
    const at = this.#delivered.indexOf(JSON.stringify(frame))
    if (at >= 0) this.#delivered.splice(at, 1)
    return at < 0
  }

  /** @returns the messages that only the new socket has carried */
  previousEnded(): ServerFrame[] {
    const buffered = this.#buffered ?? []
    this.#buffered = undefined
    return buffered.filter((frame) => this.fromCurrent(frame))
  }
}
