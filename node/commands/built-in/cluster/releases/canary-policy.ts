// Pure policy that compares what callers get from a canary with what they get from the old version.
import {
  addHistogram,
  emptyHistogram,
  latencyQuantile,
} from '../../../../../runtime/cell/diagnostics/handler-latency.ts'
import { otherName } from '../../../../../runtime/cell/diagnostics/operations.ts'
import { isRegression } from '../../../../../runtime/cell/diagnostics/regression.ts'
import { isAbnormal } from '../../../../../runtime/protocol/exit.ts'
import type { Tally } from '../../../../../runtime/cell/diagnostics/accounting.ts'
import type { LatencyHistogram } from '../../../../../runtime/cell/diagnostics/handler-latency.ts'
import type { Exit } from '../../../../../runtime/protocol/exit.ts'
import type { OperationStatistics } from '../../../admin/statistics/statistics.ts'
import type { RootTally } from '../../../admin/probes/message-counts.ts'

const chance = 1e-4
/** With this many requests during the watch, the old version's earlier history is left out. */
const comparableRequests = 20

type Rows = readonly OperationStatistics[]

/** The operations of one definition or command, or the worst of them. */
export interface Regression {
  readonly definition: string
  /** On the old version. */
  readonly before: Tally
  readonly since: Tally
}

export interface Comparison {
  /** Since the old nodes started. */
  readonly history: Rows
  /** Since the upgrade began. */
  readonly old: Rows
  readonly canary: Rows
}

export interface OperationsVerdict {
  readonly worse: readonly Regression[]
  /** Operations whose median latency is above a second and four times the old 90th percentile. */
  readonly slower: readonly string[]
  /** Operations that have reached the canary, and have got nothing but errors or silence. */
  readonly unanswered: readonly string[]
}

/** Judges every subject, since a release can break one whose version stays the same. */
export function compareOperations({ history, old, canary }: Comparison): OperationsVerdict {
  const verdict = { worse: [] as Regression[], slower: [] as string[], unanswered: [] as string[] }
  const baselineOf = (isSame: (row: OperationStatistics) => boolean): Rows => {
    const { good, failed } = tallyOfRows(old.filter(isSame))
    return (good + failed >= comparableRequests ? old : history).filter(isSame)
  }
  for (const [definition, rows] of Map.groupBy(canary, ({ subject }) => subject)) {
    const whole = baselineOf(({ subject }) => subject === definition)
    const pairs: [Tally, Tally][] = [[tallyOfRows(whole, true), tallyOfRows(rows, true)]]
    for (const [name, own] of Map.groupBy(
      rows.filter((row) => row.name !== otherName),
      (row) => row.name,
    )) {
      const before = baselineOf((row) => row.subject === definition && row.name === name)
      const answers = tallyOfRows(own, true)
      pairs.push([tallyOfRows(before, true), answers])
      pairs.push([tallyOfRows(before), tallyOfRows(own)])
      // A wait for a queue depends on the backlog, and not on the release.
      if (name !== '(wait)' && isSlower(latencyOf(before), latencyOf(own)))
        verdict.slower.push(`${definition} ${name}`)
      if (
        answers.good === 0 &&
        (answers.failed > 0 || (name !== '(command)' && own.some(({ asked }) => asked > 0)))
      )
        verdict.unanswered.push(`${definition} ${name}`)
    }
    const [before, since] = pairs.find((pair) => isRegression(...pair, chance)) ?? []
    if (before !== undefined && since !== undefined) verdict.worse.push({ definition, before, since })
  }
  return verdict
}

/** @param acceptsRefusals counts only errors as failures */
export function tallyOfRows(rows: Rows, acceptsRefusals: boolean = false): Tally {
  const tally = { good: 0, failed: 0 }
  for (const { succeeded, faults } of rows) {
    tally.good += succeeded
    // The rollout itself moves the shards.
    for (const { code, count, isError } of faults)
      if (code !== 'shard-moved') tally[isError || !acceptsRefusals ? 'failed' : 'good'] += count
  }
  return tally
}

/** What one node has counted between two readings. */
export function increaseOf(start: Rows, end: Rows): OperationStatistics[] {
  const earlier = new Map(start.map((row) => [keyOf(row), row]))
  return end.map((row) => {
    const before = earlier.get(keyOf(row))
    if (before === undefined) return row
    const countBefore = (code: string): number =>
      before.faults.find((fault) => fault.code === code)?.count ?? 0
    return {
      ...row,
      asked: row.asked - before.asked,
      succeeded: row.succeeded - before.succeeded,
      faults: row.faults.map((fault) => ({ ...fault, count: fault.count - countBefore(fault.code) })),
      latency: addHistogram(latencyOf([row]), before.latency, -1),
    }
  })
}

/** A single restart fails a moved root. Its counters only rise, so a fall means that it was spawned again. */
export function hasRootFailed(
  before: RootTally | undefined,
  after: RootTally | undefined,
  exit: Exit | undefined,
): boolean {
  if (exit !== undefined) return isAbnormal(exit)
  if (before === undefined || after === undefined) return after === undefined
  return after.restarts > before.restarts || after.good + after.failed < before.good + before.failed
}

function keyOf({ node, subject, name }: OperationStatistics): string {
  return `${node} ${subject} ${name}`
}

function latencyOf(rows: Rows): LatencyHistogram {
  return rows.reduce((sum, { latency }) => addHistogram(sum, latency), emptyHistogram())
}

function isSlower(before: LatencyHistogram, since: LatencyHistogram): boolean {
  if (Math.min(before.count, since.count) < comparableRequests) return false
  return (latencyQuantile(since, 0.5) ?? 0) > Math.max(1_000, 4 * (latencyQuantile(before, 0.9) ?? 0))
}
