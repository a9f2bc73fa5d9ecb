// Takes the asks that a socket has refused for good out of their client's order. The receiver never sees such an ask, and
// would refuse the asks behind it, which messages without `retry` could then overtake. The next ask takes the refusal
// to the receiver, so that a client which has missed it gets it again, even if it has gained access meanwhile.
import { Fault } from '../../../../runtime/fault.ts'
import { isAskOrder } from '../../../../runtime/messaging/call-message.ts'
import { requestInvalid } from '../fault-status.ts'
import type { AskOrder } from '../../../../runtime/messaging/call-message.ts'

const keptMost = 64
/** If the client misses any other refusal, such as one of its login, its retry may well succeed. */
const lastingCodes: ReadonlySet<string> = new Set(['access-denied', 'message-unknown', 'request-invalid'])

export class RefusedAsks {
  /** By the number of a refused ask: the fields that the next ask gets. */
  readonly #before = new Map<number, Pick<AskOrder, 'after' | 'afterKey' | 'refused'>>()

  /** @throws {Fault} `request-invalid` */
  read(given: unknown): AskOrder {
    if (!isAskOrder(given)) throw requestInvalid('"order" is malformed')
    const { client, number, oldest, after, afterKey, isInDoubt } = given
    const skipped = after === undefined ? undefined : this.#before.get(after)
    return { client, number, oldest, after, afterKey, isInDoubt: isInDoubt === true, ...skipped }
  }

  add({ number, after, afterKey, refused = [] }: AskOrder, error: unknown): void {
    if (!Fault.is(error) || !lastingCodes.has(error.code) || refused.length >= keptMost) return
    this.#before.set(number, { after, afterKey, refused: [...refused, [number, error]] })
    const [first = number] = this.#before.keys()
    if (this.#before.size > keptMost) this.#before.delete(first)
  }
}
