// Takes the asks that a socket has refused for good out of their client's order. The receiver never sees such an ask, and
// would refuse the asks behind it, which messages without `retry` could then overtake.
import { Fault } from '../../../../runtime/fault.ts'
import { isAskOrder } from '../../../../runtime/messaging/call-message.ts'
import { requestInvalid } from '../fault-status.ts'
import type { AskOrder } from '../../../../runtime/messaging/call-message.ts'

const keptMost = 64
/** If the client misses any other refusal, such as one of its login, its retry may well succeed. */
const lastingCodes: ReadonlySet<string> = new Set(['access-denied', 'message-unknown', 'request-invalid'])

export class RefusedAsks {
  /** The number of the ask before each. */
  readonly #before = new Map<number, number | undefined>()

  /** @throws {Fault} `request-invalid` */
  read(given: unknown): AskOrder {
    if (!isAskOrder(given)) throw requestInvalid('"order" is malformed')
    const { client, number, oldest, after, afterKey, isInDoubt } = given
    const previous = after !== undefined && this.#before.has(after) ? this.#before.get(after) : after
    return { client, number, oldest, after: previous, afterKey, isInDoubt: isInDoubt === true }
  }

  add({ number, after }: AskOrder, error: unknown): void {
    if (!Fault.is(error) || !lastingCodes.has(error.code)) return
    const [first = number] = this.#before.set(number, after).keys()
    if (this.#before.size > keptMost) this.#before.delete(first)
  }
}
