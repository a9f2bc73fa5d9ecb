// How Troupe reads what an app throws. An app declares no codes, so these conventions stand in for the fault table.
// Apps rely on them, so a change here needs an upgrade step in the changelog.
import { describeThrown } from './thrown.ts'
import type { FaultTrait } from './fault-table.ts'

/** The first match wins. */
const statuses: readonly (readonly [RegExp, number])[] = [
  // Release 0.4.0 gave an app's fault the status of Troupe's own with these codes.
  [/^(option|message)-unknown$/, 400],
  [/^(cluster-missing|journal-missing|reply-lost)$/, 409],
  [/^(handler-failed|start-failed|key-reused)$/, 422],
  [/^(command|request|disk|index|view)-failed$/, 500],
  [/^(index-incomplete|shard-moved)$/, 503],

  [/^(auth|credentials)-/, 401],
  [/-(denied|forbidden)$/, 403],
  [/-unknown$/, 404],
  [/-(taken|conflict|exists)$/, 409],
  [/-too-large$/, 413],
  [/-(limited|full)$/, 429],
  [/-damaged$/, 500],
  [/-(unavailable|unreachable|lost|unsettled|draining|busy|fenced|silent|cooling|expelled)$/, 503],
]

const traits: Readonly<Partial<Record<FaultTrait, RegExp>>> = {
  journal: /^journal-/,
  resumable: /-(limited|unavailable|unreachable|lost|draining|busy|expired|cooling)$/,
  lasting: /-(invalid|unknown|too-large)$/,
  settings: /^(argument|config|option|tls|passphrase|cluster-secret|definition)-|-invalid$/,
  unstartable: /-(invalid|missing)$/,
  error: /-(unavailable|unreachable|down|timeout|lost|damaged|unhosted|unencodable)$/,
}

/** The outages of release 0.4.0, which took an app's fault with such a code for one too. Later codes do not belong here. */
const presumedOutages: ReadonlySet<string> = new Set([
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
  'journal-damaged',
  'journal-failed',
  'journal-fenced',
  'journal-full',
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

export function appStatusOf(code: string): number {
  return statuses.find(([pattern]) => pattern.test(code))?.[1] ?? 400
}

export function hasAppTrait(code: string, trait: FaultTrait): boolean {
  return traits[trait]?.test(code) === true
}

export function isPresumedOutage(code: string): boolean {
  return presumedOutages.has(code)
}

/** Whether the JavaScript engine threw this for a mistake in the code, as opposed to an error thrown on purpose. */
export function isBug(error: unknown): boolean {
  // Some browsers lack `Error.isError`.
  if (!Error.isError?.(error)) return false
  if (error.name === 'DataCloneError') return true
  // `fetch` reports a network failure as a TypeError with a cause, which the engine's own errors never have.
  if (error instanceof TypeError) return error.cause === undefined
  if (error instanceof ReferenceError || String(describeThrown(error).code).endsWith('MODULE_NOT_FOUND'))
    return true
  if (!(error instanceof RangeError || error instanceof SyntaxError || error instanceof URIError))
    return false
  // These are also thrown on purpose, and by `JSON.parse` for bad data.
  const top = topFrameOf(error)
  return (
    error.message.includes('call stack') ||
    (/\((<anonymous>\)|node:)/.test(top) && !top.includes('JSON.parse'))
  )
}

/** Browsers load this module too, so it does without `stackHead`, which needs the location of the package. */
function topFrameOf(error: Error): string {
  try {
    return /^ *at .*/m.exec(String(error.stack))?.[0] ?? ''
  } catch {
    return ''
  }
}
