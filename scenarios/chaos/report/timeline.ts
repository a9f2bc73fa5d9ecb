// Converts a run log into rows of segments for rendering.
import { blackoutsOf } from './blackouts.ts'
import { allFaults } from '../faults/catalogue.ts'
import type { RunLine, RunLog } from '../../testing/history/run-log.ts'

/** `off` and `frozen` apply to nodes, `silent` to roots; `view` is an instant. */
export type SegmentKind = 'nodes' | 'network' | 'load' | 'off' | 'frozen' | 'silent' | 'view'

export interface Segment {
  readonly kind: SegmentKind
  /** Since the beginning of the timeline. */
  readonly fromMs: number
  readonly untilMs: number
  readonly tells: string
  /** The fault number. */
  readonly number?: number
}

export interface Row {
  readonly name: string
  readonly segments: readonly Segment[]
}

export interface Timeline {
  /** On the log's clock. */
  readonly startMs: number
  readonly lastedMs: number
  readonly rows: readonly Row[]
}

/** Starts at the first fault, or at the first line if there are no faults. */
export function timelineOf(log: RunLog): Timeline {
  const startMs = (log.find(({ type }) => type === 'fault') ?? log[0])?.atMs ?? 0
  const endMs = log.at(-1)?.atMs ?? 0
  const all = [...faultRows(log, endMs), viewRow(log), ...nodeRows(log, endMs), ...rootRows(log)]
  const rows = all.map(({ name, segments }) => ({
    name,
    segments: segments.flatMap((one) => shifted(one, startMs)),
  }))
  return {
    startMs,
    lastedMs: Math.max(1, endMs - startMs),
    rows: rows.filter(({ segments }) => segments.length > 0),
  }
}

/** Drops segments that ended before the start. */
function shifted({ fromMs, untilMs, ...rest }: Segment, startMs: number): Segment[] {
  if (untilMs < startMs) return []
  return [{ ...rest, fromMs: Math.max(0, fromMs - startMs), untilMs: untilMs - startMs }]
}

function faultRows(log: RunLog, endMs: number): Row[] {
  const faults = log.filter((line) => line.type === 'fault')
  return (['nodes', 'network', 'load'] as const).map((lane) => ({
    name: `faults of ${lane}`,
    segments: faults.flatMap(({ phase, number, fault, on, atMs }) => {
      if (phase === 'end' || allFaults.find(({ name }) => name === fault)?.lane !== lane) return []
      const end = faults.find((one) => one.phase === 'end' && one.number === number)
      const tells = `${fault} ${on.join(' ')}`
      return [{ kind: lane, fromMs: atMs, untilMs: end?.atMs ?? endMs, tells, number }]
    }),
  }))
}

/** When each view was first installed on any node. */
function viewRow(log: RunLog): Row {
  const seen = new Set<number>()
  const segments = log.flatMap((line): Segment[] => {
    if (line.type !== 'view' || seen.has(line.view)) return []
    seen.add(line.view)
    const members = line.members.map(([, name, status]) => (status === 'up' ? name : `${name} ${status}`))
    const tells = `view ${line.view}: ${members.join(', ')}`
    return [{ kind: 'view', fromMs: line.atMs, untilMs: line.atMs, tells }]
  })
  return { name: 'views', segments }
}

function nodeRows(log: RunLog, endMs: number): Row[] {
  const own = Map.groupBy(
    log.filter(({ node }) => node !== 'run'),
    ({ node }) => node.split('.')[0] ?? '',
  )
  return [...own]
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([name, lines]) => ({
      name,
      segments: [...offSegments(lines, endMs), ...frozenSegments(lines, endMs)],
    }))
}

function offSegments(lines: readonly RunLine[], endMs: number): Segment[] {
  return lines.flatMap((line, index) => {
    if (line.type !== 'gone') return []
    const next = lines.slice(index + 1).find(({ type, node }) => node !== line.node && type !== 'gone')
    return [{ kind: 'off', fromMs: line.atMs, untilMs: next?.atMs ?? endMs, tells: `${line.node} has ended` }]
  })
}

function frozenSegments(lines: readonly RunLine[], endMs: number): Segment[] {
  return lines.flatMap((line, index) => {
    if (line.type !== 'note' || line.kind !== 'node-frozen') return []
    const next = lines
      .slice(index + 1)
      .find((one) => one.type === 'gone' || (one.type === 'note' && one.kind === 'node-thawed'))
    return [
      { kind: 'frozen', fromMs: line.atMs, untilMs: next?.atMs ?? endMs, tells: 'no lease: it may not act' },
    ]
  })
}

function rootRows(log: RunLog): Row[] {
  const blackouts = Map.groupBy(blackoutsOf(log), ({ root }) => root)
  return [...blackouts]
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([name, ofRoot]) => ({
      name,
      segments: ofRoot.map(({ fromMs, untilMs }) => ({
        kind: 'silent',
        fromMs,
        untilMs,
        tells: `handled nothing for ${((untilMs - fromMs) / 1_000).toFixed(1)} s`,
      })),
    }))
}
