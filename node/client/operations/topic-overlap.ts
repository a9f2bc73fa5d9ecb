// While a subscription moves, both sockets carry its messages. The previous socket delivers until it has ended. The new
// one then continues, without what was delivered. Repeats are recognized by their key.
import type { ServerFrame } from '../protocol.ts'

type Message = ServerFrame & { readonly key?: string | undefined }

export class TopicOverlap {
  /** From the previous socket, and not yet seen on the new one. */
  readonly #keys = new Set<Message['key']>()
  /** From the new socket; undefined once the previous one has ended. */
  #buffered: Message[] | undefined = []

  get isOver(): boolean {
    return this.#buffered === undefined
  }

  /** @returns whether to deliver it */
  fromPrevious(frame: Message): boolean {
    // A second move can begin before the first has ended, and then two previous sockets carry the message.
    if (this.#keys.has(frame.key)) return false
    this.#keys.add(frame.key)
    return true
  }

  /** @returns whether to deliver it now */
  fromCurrent(frame: Message): boolean {
    if (this.#buffered !== undefined) {
      this.#buffered.push(frame)
      return false
    }
    return !this.#keys.delete(frame.key)
  }

  /** @returns the messages that only the new socket has carried */
  previousEnded(): Message[] {
    const buffered = this.#buffered ?? []
    this.#buffered = undefined
    return buffered.filter((frame) => this.fromCurrent(frame))
  }
}
