// Keeps asks from expiring while their actor waits to move to a newer release, which can take as long as the slowest
// handler in its shard. The receiver asks for more time, and the caller decides: it restarts only the default timeout.
// Each runtime on the way then adopts the caller's deadline, so an expired ask is still never handled.
import type { Addressable, Envelope } from '../protocol/envelope.ts'
import type { Mailbox } from '../cell/mailbox.ts'

/** How much longer an ask with the default timeout waits for a handler that a rollout adds. */
export const askExtensionMsMax = 60_000
/** An ask with more time left is not extended. This also ends a cycle of actors that wait for each other. */
export const extendsBelowMs = 4_000

/** @returns a promise for each ask whose caller has yet to answer */
export function extendQueuedAsks({ mailbox }: Addressable & { readonly mailbox?: Mailbox }): Promise<void>[] {
  return (mailbox?.peek(mailbox.count) ?? []).flatMap(({ origin }) => origin?.extend?.() ?? [])
}

/** A handler that awaits an extended ask delays its own caller, and the messages behind it. */
export function extendCallers(cause: Envelope): void {
  void cause.origin?.extend?.()
  void extendQueuedAsks(cause.to)
}
