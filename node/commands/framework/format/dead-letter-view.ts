// Serializable view of a dead letter.
import { wallText } from '../timestamps.ts'
import { unwrapped } from '../../../../runtime/protocol/call-message.ts'
import type { DeadLetter } from '../../../../runtime/messaging/dead-letters.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { Located, ThreadLocation } from '../dispatch/location.ts'
import type { ThreadContext } from '../context.ts'

/** One message that was not handled. */
export interface DeadLetterView extends Located {
  /** The id for `--replay`. In a worker it is prefixed with the thread id: `3.17`. That of a stored letter is `PATH:KEY`. */
  readonly id: number | string
  readonly at: string
  readonly reason: string
  readonly path: string
  readonly message: string
  /** The sending actor's path; empty for others. */
  readonly from: string
  readonly payload: Plain
  /** What its handler threw, in words; empty if none did. */
  readonly fault: string
  /** It is in the journal until it is replayed, discarded or erased. */
  readonly isStored?: true
}

/** Qualifies the id with the thread id rather than the slot, because a replacement thread restarts numbering. */
export function withThreadId<L extends { readonly id: number | string }>(
  letter: L,
  { id }: ThreadLocation,
): L {
  return id === 0 ? letter : { ...letter, id: idFrom(letter.id, { id }) }
}

/** `3.17`. */
export function idFrom(letter: number | string, { id }: Pick<ThreadLocation, 'id'>): number | string {
  return id === 0 ? letter : `${id}.${letter}`
}

/** Describes a dead letter. */
export function deadLetterView(
  local: ThreadContext,
  { id, atMs, reason, envelope, fault }: DeadLetter,
): DeadLetterView {
  return {
    id,
    at: wallText(local, atMs),
    reason,
    path: envelope.to.path,
    message: unwrapped(envelope).name,
    from: envelope.from?.path ?? '',
    payload: local.operator.plain(unwrapped(envelope).payload) ?? null,
    fault: fault === undefined ? '' : `${fault.code}: ${fault.message}`,
  }
}
