// Takes the asks that a socket has refused for good out of their client's order. The receiver never sees such an ask, and
// would refuse the asks behind it, which messages without `retry` could then overtake. The next ask takes the refusal
// to the receiver, so that a client which has missed it gets it again, even if it has gained access meanwhile.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isAskOrder } from '../../../../runtime/protocol/call-message.ts'
import { isRetried } from '../../../../runtime/protocol/outage.ts'
import { requestInvalid } from '../fault-status.ts'
import type { AskOrder } from '../../../../runtime/protocol/call-message.ts'

const keptMost = 64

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
    const fault = Fault.is(error) ? error : checkFailed()
    // A client also repeats a request after it has renewed its login.
    if (isRetried(fault) || fault.code === 'auth-required' || refused.length >= keptMost) return
    this.#before.set(number, { after, afterKey, refused: [...refused, [number, fault]] })
    const [first = number] = this.#before.keys()
    if (this.#before.size > keptMost) this.#before.delete(first)
  }
}

/** Stands for a bug, whose text must reach neither the journal nor the client. */
function checkFailed(): Fault {
  return new Fault('access-denied', 'Cannot run the request: checking its access has failed', {
    hint: 'It had no effect. The log of the service has the error.',
  })
}
