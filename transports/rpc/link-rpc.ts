// Handles the records that are addressed to the runtime itself: RPC calls and one-way control messages.
import { Fault } from '../../runtime/faults/fault.ts'
import * as record from '../link/record.ts'
import type { InboundRecord } from '../link/lane-reader.ts'
import type { Link } from '../link/link.ts'

/** Serves RPC calls and control messages. */
export interface LinkRpcHandler {
  /** @returns the reply, or a promise of it; what it throws is sent back as a fault */
  call(link: Link, method: string, input: unknown): unknown
  control(link: Link, method: string, input: unknown): void
}

/** A malformed payload yields the empty method name, which no handler accepts. */
export function handleRpc(handler: LinkRpcHandler, link: Link, received: InboundRecord<unknown>): void {
  const { kind, id, payload } = received
  const [name, input] = Array.isArray(payload) ? (payload as unknown[]) : []
  const method = typeof name === 'string' ? name : ''
  if (kind === record.control) handler.control(link, method, input)
  else void answer(link, id, method, () => handler.call(link, method, input))
}

async function answer(link: Link, id: number, method: string, call: () => unknown): Promise<void> {
  try {
    link.reply(id, (await call()) ?? null)
  } catch (error) {
    link.refuse(id, Fault.wrap(error, 'call-failed', `Cannot run "${method}" in another thread`))
  }
}
