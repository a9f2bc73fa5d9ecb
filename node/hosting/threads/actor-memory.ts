// Estimates the memory that the actors of a thread hold.
import { estimateBytes } from '../../../runtime/messaging/state-size.ts'
import { subtree } from '../../../runtime/migration/quiesce.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

/** What the runtime keeps for an actor and for a waiting message, besides the state and the payload. */
const overheadBytes = { actor: 1_024, message: 256 }
const sampledMessages = 8

export function actorBytesOf(runtime: Runtime): number {
  let bytes = 0
  for (const cell of subtree(runtime.guardian)) bytes += bytesOf(cell)
  return bytes
}

function bytesOf({ state, mailbox }: Cell): number {
  const payloads = mailbox.peek(sampledMessages).map(({ payload }) => payload)
  const messageBytes =
    payloads.length === 0 ? 0 : overheadBytes.message + estimateBytes(payloads) / payloads.length
  return overheadBytes.actor + estimateBytes(state) + mailbox.count * messageBytes
}
