// Accepts a socket's messages to each actor one at a time, so that they reach it in the order sent.
import { receiverOf } from '../client-message.ts'
import { asObject } from '../json.ts'
import { RefusedAsks } from './refused-asks.ts'
import type { AskOrder } from '../../../../runtime/protocol/call-message.ts'
import type { JsonObject } from '../json.ts'

export class MessageIntake {
  #refusedAsks: RefusedAsks | undefined
  /** By receiver. */
  readonly #lastAccepted = new Map<string, Promise<unknown>>()

  /** Runs `accept` in the turn of the frame's message. If it throws, the client's next ask takes this one's place. */
  take<T>(
    { input = {}, order: given }: JsonObject,
    accept: (order: AskOrder | undefined) => Promise<T>,
  ): Promise<T> {
    return this.inOrder(receiverOf(asObject(input)), async () => {
      const order = given === undefined ? undefined : (this.#refusedAsks ??= new RefusedAsks()).read(given)
      try {
        return await accept(order)
      } catch (error) {
        if (order !== undefined) this.#refusedAsks?.add(order, error)
        throw error
      }
    })
  }

  /** For a frame that the socket has refused before its turn, and has answered already. */
  skip(frame: JsonObject, error: unknown): void {
    const refuse = (): never => {
      throw error
    }
    if (frame['order'] !== undefined) Promise.try(() => this.take(frame, refuse)).catch(() => undefined)
  }

  /** Whether no message to this receiver is being accepted. */
  isIdle(receiver: string): boolean {
    return !this.#lastAccepted.has(receiver)
  }

  inOrder<T>(receiver: string, accept: () => Promise<T>): Promise<T> {
    const accepting = this.#lastAccepted.get(receiver)?.then(accept) ?? accept()
    const forget = (): void => {
      if (this.#lastAccepted.get(receiver) === last) this.#lastAccepted.delete(receiver)
    }
    const last = accepting.then(forget, forget)
    this.#lastAccepted.set(receiver, last)
    return accepting
  }
}
