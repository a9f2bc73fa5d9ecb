// Groups findings by root cause, following the supervision tree and the flow of asks.
import { isUnder, keyOf } from '../finding.ts'
import type { Diagnosis, Finding, FindingKind } from '../finding.ts'

type Failures = NonNullable<Finding['failures']>

/** An earlier symptom of an actor explains its later ones. */
const precedence: readonly FindingKind[] = [
  'stuck',
  'crash-loop',
  'leak',
  'errors',
  'cpu-hog',
  'pool-overload',
  'backlog',
]

/** The causes, on the same node, of a node's symptoms. */
const nodeCauses: Partial<Record<FindingKind, readonly FindingKind[]>> = {
  'heap-growth': ['leak', 'backlog', 'pool-overload'],
  'memory-pressure': ['leak', 'heap-growth'],
  'event-loop-lag': ['cpu-hog', 'heap-growth', 'node-slow'],
  'node-overload': ['cpu-hog'],
  'link-slow': ['event-loop-lag', 'node-slow'],
}

/** A confirmed symptom waits for its cause to be confirmed too, so that the wrong actor is not repaired first. */
export function diagnose(findings: readonly Finding[]): Diagnosis[] {
  const confirmedLast = findings.toSorted((a, b) => Number(a.isConfirmed) - Number(b.isConfirmed))
  const unique = [...new Map(confirmedLast.map((finding) => [keyOf(finding), finding])).values()]
  // A fixed order makes a deadlock resolve to the same actor each time.
  unique.sort((a, b) => keyOf(a).localeCompare(keyOf(b)))
  const causes = new Map<Finding, { cause: Finding; reason: string }>()
  const rootOf = (finding: Finding): Finding => {
    const link = causes.get(finding)
    return link === undefined ? finding : rootOf(link.cause)
  }
  const link = (effect: Finding, explain: typeof explanation): void => {
    for (const cause of causes.has(effect) ? [] : unique) {
      const reason = explain(effect, cause)
      if (reason !== undefined && rootOf(cause) !== effect) return void causes.set(effect, { cause, reason })
    }
  }
  for (const explain of [explanation, sameError]) for (const effect of unique) link(effect, explain)
  const effects = Map.groupBy(causes, ([effect]) => rootOf(effect))
  return unique
    .filter((finding) => finding.isConfirmed === true && !causes.has(finding))
    .map((cause) => ({
      cause,
      effects: (effects.get(cause) ?? [])
        .slice(0, 20)
        .map(([{ summary }, { reason }]) => `${summary} (${reason})`),
    }))
}

function explanation(effect: Finding, cause: Finding): string | undefined {
  if (effect.dependsOn !== undefined && cause.severity !== 'info' && isUnder(cause.subject, effect.dependsOn))
    return `it depends on ${effect.dependsOn}`
  if (effect.node === cause.node && nodeCauses[effect.kind]?.includes(cause.kind) === true) return 'same node'
  if (cause.kind === 'node-slow' && effect.kind === 'service-slow') return `${cause.subject} is slow`
  if (effect.usual !== undefined && effect.kind !== 'metric') return unusualService(effect, cause)
  if (effect.failures !== undefined && cause.failures === undefined)
    return failingActors(effect.subject, effect.failures, cause)
  if (cause.kind === 'service-slow')
    return effect.kind === 'backlog' && effect.actor?.definition === cause.subject
      ? 'same definition'
      : undefined
  if (cause.failures !== undefined) return sharedFailure(effect, cause.subject, cause.failures)
  const [effectRank, causeRank] = [precedence.indexOf(effect.kind), precedence.indexOf(cause.kind)]
  const [actor, other] = [effect.actor, cause.actor]
  if (actor === undefined || other === undefined || effectRank === -1 || causeRank === -1) return undefined
  if (actor.path === other.path) return causeRank < effectRank ? 'same actor' : undefined

  if (effect.kind === 'backlog' && cause.kind === 'pool-overload' && actor.parent === other.path)
    return 'it is a worker of the pool'
  if (effect.kind === 'pool-overload')
    return other.parent === actor.path && cause.severity === 'critical'
      ? `its worker ${other.path} is failing`
      : undefined
  if (effect.kind === 'crash-loop' && cause.kind === 'crash-loop' && !actor.hasFailed && other.hasFailed) {
    if (isUnder(other.path, actor.path)) return `it supervises ${other.path}`
    if (actor.root === other.root) return `its supervisor restarts it with ${other.path}`
  }
  const canPropagate = effect.kind !== 'leak' && effect.kind !== 'cpu-hog' && cause.kind !== 'leak'
  return canPropagate && other.callers.includes(actor.path) ? `it waits for ${other.path}` : undefined
}

/** Latencies include the calls that they await, so of two slow definitions the faster is nearer to the cause. */
function unusualService({ kind, subject, value }: Finding, cause: Finding): string | undefined {
  const isFailure = ['stuck', 'crash-loop', 'errors', 'service-errors'].includes(cause.kind)
  const isSame = (cause.actor?.definition ?? cause.subject) === subject
  if (isSame && (isFailure || (kind !== 'service-slow' && cause.kind === 'service-slow')))
    return 'same definition'
  const callers = cause.failures?.callers ?? cause.actor?.callers ?? []
  if (isFailure && callers.some((path) => isUnder(path, subject))) return `it calls ${cause.subject}`
  if (kind === 'traffic-drop') return cause.severity === 'critical' ? 'at the same time' : undefined
  if (kind !== 'service-slow') return undefined
  if (cause.kind === kind) return cause.value < value ? 'slow at the same time' : undefined
  return ['cpu-hog', 'event-loop-lag', 'node-overload', 'cluster-overload', 'pool-overload'].includes(
    cause.kind,
  )
    ? 'threads are busy'
    : undefined
}

function sharedFailure(
  effect: Finding,
  definition: string,
  { callers, paths: failing }: Failures,
): string | undefined {
  if (!['errors', 'crash-loop', 'service-errors'].includes(effect.kind)) return undefined
  // One crashing actor has repairs of its own.
  if (effect.actor?.definition === definition) return failing.length > 1 ? 'same definition' : undefined
  // The callers are examples, so any entity of the same definition stands for the others.
  const caller = effect.kind === 'service-errors' ? effect.subject : effect.actor?.definition
  const paths = effect.failures?.paths ?? [effect.subject]
  const isCaller = callers.some(
    (path) => paths.includes(path) || (caller !== undefined && isUnder(path, caller)),
  )
  return isCaller ? `it calls ${definition}` : undefined
}

/** Finds the actor or node whose state makes a definition's callers fail. */
function failingActors(subject: string, { code, paths }: Failures, cause: Finding): string | undefined {
  const { kind, actor, isConfirmed } = cause
  const isUnanswered = ['ask-expired', 'mailbox-full', 'handler-abandoned', 'thread-lost'].includes(code)
  if (kind === 'node-down') return code === 'node-lost' ? 'its node is down' : undefined
  const isWithin = paths.every((path) => isUnder(path, cause.subject))
  // A cause that may never be confirmed must not hold back the alert.
  const isQueue = isUnanswered && (kind === 'pool-overload' || kind === 'backlog')
  if (isWithin && isConfirmed === true && (isQueue || kind === 'actor-down' || kind === 'crash-loop'))
    return 'same actor'
  if (actor === undefined || isConfirmed !== true || (kind !== 'stuck' && kind !== 'crash-loop'))
    return undefined
  if (actor.definition === subject) return kind === 'stuck' && isUnanswered ? 'same definition' : undefined
  return actor.callers.some((path) => paths.includes(path) || isUnder(path, subject))
    ? `it waits for ${actor.path}`
    : undefined
}

/** Services that fail with the same error share a dependency. A command or run is further from it than an actor. */
function sameError(
  { failures: effect }: Finding,
  { failures: cause, isConfirmed }: Finding,
): string | undefined {
  if (isConfirmed !== true || effect?.reason === undefined || effect.reason !== cause?.reason)
    return undefined
  return isOuter(cause) && !isOuter(effect) ? undefined : 'same error'
}

function isOuter({ operation }: Failures): boolean {
  return operation === '(command)' || operation === '(run)'
}
