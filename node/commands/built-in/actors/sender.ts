// Names the operator of `ask`, `tell` and `kill`, so that an actor's history and events show who has acted on it.
import { system } from '../../framework/access.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { Caller } from '../../framework/access.ts'

/** This is no parameter: the node that has authenticated the caller adds it to the validated input. */
export interface SentBy {
  readonly sentBy?: string
}

export function withSender(command: string, input: unknown, caller: Caller): unknown {
  if (!['ask', 'tell', 'kill'].includes(command) || caller === system) return input
  return { ...(input as object), sentBy: caller.id }
}

/** The operator is not the message's `caller`, because apps trust a message that has none. */
export function senderOptions(
  { sentBy }: SentBy,
  { isAtomic }: Cell['definition'],
): { readonly metadata: Record<string, string> } | undefined {
  return sentBy !== undefined && isAtomic ? { metadata: { operator: sentBy } } : undefined
}
