// Distinguishes outages and overload from an application's own refusals.
import { Fault } from '../fault.ts'

const transientCodes: ReadonlySet<string> = new Set([
  'actor-failed',
  'actor-killed',
  'actor-stopped',
  'actor-unknown',
  'ask-expired',
  'circuit-open',
  'council-unreachable',
  'entities-full',
  'entity-cooling',
  'entity-unhosted',
  'handler-abandoned',
  'handler-failed',
  'mailbox-full',
  'message-dropped',
  'node-lost',
  'offer-expired',
  'offers-full',
  'outbox-full',
  'records-unavailable',
  'thread-lost',
  'wire-full',
])

/** Whether the same request may succeed later. */
export function isTransientFault(error: unknown): error is Fault {
  if (!Fault.is(error)) return false
  return (
    transientCodes.has(error.code) ||
    (error.outcome === 'unknown' && error.details?.['isTransient'] !== false)
  )
}
