// The definition of an outage: Troupe could not deliver or answer a request, through no fault of that request.
import { Fault } from '../fault.ts'

/** Overload, and failures of an actor, a thread, the journal or the cluster, which pass by themselves. */
const passingCodes: ReadonlySet<string> = new Set([
  'actor-failed',
  'actor-killed',
  'actor-stopped',
  'actor-unknown',
  'ask-expired',
  'circuit-open',
  'connection-lost',
  'council-unreachable',
  'entities-full',
  'entity-cooling',
  'entity-unhosted',
  'handler-abandoned',
  'home-stale',
  'home-unsettled',
  'journal-busy',
  'journal-closed',
  'journal-conflict',
  'journal-failed',
  'journal-fenced',
  'journal-proxy-busy',
  'journal-unreachable',
  'mailbox-full',
  'message-dropped',
  'node-draining',
  'node-expelled',
  'node-lost',
  'node-silent',
  'offer-expired',
  'offers-full',
  'outbox-full',
  'records-unavailable',
  'records-unreachable',
  'sender-elsewhere',
  'service-unavailable',
  'service-unreachable',
  'start-abandoned',
  'store-unavailable',
  'thread-lost',
  'wire-full',
])

/** These last until an operator or a release has removed their cause. */
const repairableCodes = /^(actor-failed|entity-cooling|entity-unhosted|journal-(full|damaged))$/

/** An app can also cause these, or use them for the outage of another service. */
const ambiguousCodes =
  /^(actor-(failed|stopped|unknown)|circuit-open|connection-lost|message-dropped|offers?-.*|outbox-full|service-.*)$/

/** No outage, although their outcome may be unknown. */
const finalCodes = /^(ask-cancelled|client-closed|command-cancelled|handler-failed)$/

/** Whether the same request may succeed later. Stored work waits through any outage. */
export function isOutage(error: unknown): error is Fault {
  if (!Fault.is(error) || error.details?.['isTransient'] === false) return false
  return mayRetry(error) || repairableCodes.test(error.code)
}

/** Whether an outage is certainly Troupe's own, and due neither to an app's actors nor to an outside service. */
export function isClusterOutage(fault: Fault): boolean {
  const isListed = passingCodes.has(fault.code) || repairableCodes.test(fault.code)
  return isListed && !ambiguousCodes.test(fault.code) && isOutage(fault)
}

/** Whether the outage is one that passes by itself, so that a waiting caller should try again. */
export function mayRetry({ code, details, outcome }: Pick<Fault, 'code'> & Partial<Fault>): boolean {
  if (finalCodes.test(code) || details?.['isTransient'] === false) return false
  // A failed actor is worth waiting for only if an outage made it fail.
  const failure = code === 'actor-failed' || code === 'entity-cooling' ? details?.['failure'] : undefined
  if (typeof failure === 'string') return mayRetry({ code: failure })
  return details?.['isTransient'] === true || passingCodes.has(code) || outcome === 'unknown'
}
