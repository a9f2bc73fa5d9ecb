// Decides whether an operator may send a dead letter again.
import { Cell } from '../../../../runtime/cell/cell.ts'
import { unwrapped } from '../../../../runtime/protocol/call-message.ts'
import type { CallMessage } from '../../../../runtime/protocol/call-message.ts'
import type { DeadLetter } from '../../../../runtime/messaging/dead-letters.ts'
import type { Envelope } from '../../../../runtime/protocol/envelope.ts'
import type { ThreadContext } from '../../framework/context.ts'

/** A replay is a plain tell, which nothing deduplicates. So it must be the only way in which the message takes effect. */
export function isReplayable({ definitions }: ThreadContext, { envelope }: DeadLetter): boolean {
  const { to, from, origin } = envelope
  // A reliable message or timer has ended for good. An actor, unlike an entity, may have stored a part of its effect.
  if (origin?.receipt !== undefined && !origin.isAsk)
    return origin.receipt.isPoisoned || (to instanceof Cell && to.definition.isAtomic)
  const [type = ''] = from?.path.split('/', 1) ?? []
  const sender = from instanceof Cell ? from.definition : definitions.find(type)
  return !hasKey(envelope) && !(origin?.isAsk === true && sender?.spec.retriesAsks === true)
}

/** Also true for the other system messages, all of which their senders repeat. */
function hasKey(envelope: Envelope): boolean {
  const { name, retryKey }: CallMessage = unwrapped(envelope)
  if (name.startsWith('$') || (retryKey ?? envelope.origin?.receipt) !== undefined) return true
  return envelope.call !== undefined && hasKey(envelope.call.wrapper)
}
