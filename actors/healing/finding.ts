// What the monitors report and the analyzer concludes.
import type { DefinitionTraffic, NodeLatencies, OperationStatistics } from 'troupe'
import type { Severity } from '../shared/alerts/send.ts'

export const findingKinds = [
  'leak',
  'stuck',
  'crash-loop',
  'errors',
  'service-errors',
  'service-slow',
  'error-rate',
  'traffic-drop',
  'backlog',
  'cpu-hog',
  'actor-down',
  'pool-overload',
  'pool-idle',
  'pool-reset',
  'heap-growth',
  'memory-pressure',
  'disk-full',
  'event-loop-lag',
  'link-slow',
  'node-down',
  'node-slow',
  'node-overload',
  'cluster-overload',
  'cluster-idle',
  'work-stuck',
  'entities-unindexed',
  'check-failed',
  'metric',
  'untrusted-report',
  'request',
] as const
export type FindingKind = (typeof findingKinds)[number]

/** Other names of `service-errors`, in silences and for the `suggest` of an action. */
export const failureAliases: readonly FindingKind[] = ['errors', 'error-rate']

export type Args = Readonly<Record<string, unknown>>

export interface Remedy {
  readonly action: string
  readonly args?: Args
  /** See `Suggestion`. */
  readonly declaration?: string | undefined
}

export interface ActorFacts {
  readonly path: string
  readonly root: string
  readonly parent: string | null
  readonly definition: string
  readonly isDurable: boolean
  /** Whether its definition allows a restart without a vote. */
  readonly isDisposable?: boolean
  readonly hasResources?: boolean
  /** Whether a move of its root would interrupt a task that does not allow it. */
  readonly hasTasks?: boolean | undefined
  /** Whether its own handlers failed, as opposed to a restart with its group. */
  readonly hasFailed: boolean
  /** Actors that recently asked it. */
  readonly callers: readonly string[]
  /** The sender of most of its queued messages. */
  readonly mainSender?: string | undefined
  /** A worker thread of its node without active actors. */
  readonly freeThread?: number | undefined
}

/** A symptom. */
export interface Finding {
  readonly kind: FindingKind
  /** An actor path, or the name of a node, check or metric. */
  readonly subject: string
  readonly node: string
  readonly severity: Severity
  readonly summary: string
  /** Higher is worse. */
  readonly value: number
  /** The name of the series that shows it. */
  readonly series?: string
  readonly actor?: ActorFacts | undefined
  /** Messages per second. A queue grows until it is repaired, so a repair is judged by this instead of `value`. */
  readonly throughput?: number
  /** The definition whose callers' successes must rise for a repair to count. */
  readonly measuredBy?: string | undefined
  /** For `service-errors`: the most frequent fault code, and some of the failing actors and their callers. */
  readonly failures?: {
    readonly code: string
    readonly paths: readonly string[]
    readonly callers: readonly string[]
    readonly operation?: string
    /** False for a refusal. */
    readonly isError?: boolean
    /** Whether most of the latest requests still end in errors. */
    readonly isCurrent?: boolean
    /** Whether the latest requests have all succeeded. */
    readonly hasEased?: boolean
    /** The original error's text. */
    readonly reason?: string
    /** What breached the rule, and its failure rate before. A new leader continues from these. */
    readonly series?: string
    readonly usual?: number
  }
  /** The range that an anomalous metric has left. It is stored, because a restarted monitor learns the anomaly as normal. */
  readonly usual?: Range | undefined
  /** Actions that the rule or check names. */
  readonly remedies?: readonly Remedy[]
  /** An actor whose problems would explain this one. */
  readonly dependsOn?: string | undefined
  /** It raises an alert, but is not yet a reason for an action. */
  readonly isReportOnly?: boolean
  /** False until the symptom has lasted long enough to open an incident. */
  readonly isConfirmed?: boolean
}

export interface Range {
  readonly low: number
  readonly high: number
}

export interface Outcomes {
  readonly succeeded: number
  readonly failed: number
}

export interface Diagnosis {
  readonly cause: Finding
  /** The symptoms that it explains, each with the reason. */
  readonly effects: readonly string[]
}

export interface PoolReading {
  readonly path: string
  readonly size: number
  readonly pending: number
  /** Whether its recent and forecast load fit into half of its workers. */
  readonly isIdle: boolean
  readonly sizeMax?: number | undefined
}

export type OperationReading = Omit<OperationStatistics, 'latency'> & { readonly meanMs?: number }

export interface NodeHealth {
  readonly node: string
  readonly atMs: number
  /** False if a thread did not respond. */
  readonly isComplete: boolean
  readonly gauges: Readonly<Record<string, number>>
  /** The busier of the main thread and the workers' mean, from 0 to 1. */
  readonly load: number
  readonly loadForecast: number
  /** Roots that use a noticeable share of a thread, busiest first. */
  readonly busyRoots: readonly string[]
  /** Those of them whose move would interrupt no task. */
  readonly taskFreeRoots?: readonly string[]
  readonly pools: readonly PoolReading[]
  readonly traffic: readonly DefinitionTraffic[]
  /** Absent from untrusted nodes. */
  readonly latencies?: NodeLatencies['definitions'] | undefined
  readonly operations?: readonly OperationReading[] | undefined
  /** By subject: the new value of each metric that has a rule, and 1 for each check that passes. */
  readonly readings: Readonly<Record<string, number>>
  readonly findings: readonly Finding[]
}

export interface Analysis {
  readonly atMs: number
  readonly nodes: readonly NodeHealth[]
  /** Members without a new sample. The absence of a finding there proves nothing. */
  readonly stale: readonly string[]
  /** Nodes that accept actors, least loaded first. */
  readonly targets: readonly string[]
  /** The nodes of the provider; undefined without one. */
  readonly managed: readonly string[] | undefined
  /** By definition, across the cluster, since the previous analysis. */
  readonly traffic: ReadonlyMap<string, Outcomes>
  /** Operations that succeed per second, by definition or command. */
  readonly successRates?: ReadonlyMap<string, number>
  /** The new value of each series of a definition, by the series' name. */
  readonly levels?: ReadonlyMap<string, number>
  readonly findings: readonly Finding[]
  readonly diagnoses: readonly Diagnosis[]
}

export function keyOf({ kind, subject }: Pick<Finding, 'kind' | 'subject'>): string {
  return `${kind} ${subject}`
}

export function isUnder(path: string, ancestor: string): boolean {
  return `${path}/`.startsWith(`${ancestor}/`)
}

/** The keys of the problems that exist now. A symptom may be missing from one sample, but its incident stays open. */
export function knownProblems(analysis: Analysis | undefined, open: readonly { cause: Finding }[]): string[] {
  return [...new Set([...(analysis?.findings ?? []), ...open.map(({ cause }) => cause)].map(keyOf))]
}

/** Failures that were not there before, which make a change count as harmful. */
export function regressions({ diagnoses }: Analysis, before: readonly string[]): Finding[] {
  const kinds = new Set<FindingKind>([
    'errors',
    'service-errors',
    'service-slow',
    'error-rate',
    'crash-loop',
    'stuck',
    'actor-down',
    'check-failed',
    'leak',
    'metric',
  ])
  // Between two restarts, a crash loop shows as errors.
  const isKnown = ({ kind, subject, failures }: Finding): boolean =>
    before.includes(keyOf({ kind, subject })) ||
    (failures?.paths ?? [subject]).every((path) =>
      before.includes(keyOf({ kind: 'crash-loop', subject: path })),
    )
  return diagnoses.map(({ cause }) => cause).filter((one) => kinds.has(one.kind) && !isKnown(one))
}

export function measuredBy(finding: Finding): string | undefined {
  return finding.kind === 'service-errors' || finding.kind === 'service-slow'
    ? finding.subject
    : finding.measuredBy
}

export function percent(share: number): string {
  return `${Math.round(share * 100)}%`
}

export function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`
}
