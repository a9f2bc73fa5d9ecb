// Extracts each member's faults and removal from a run log, for C-ACCURACY.
import { stopTimeoutMsDefault } from '../../../node/cluster/shutdown/budgets.ts'
import type { AccuracyEvent, MemberFault } from '../checkers/check-accuracy.ts'
import type { FaultLine, RunLine, RunLog } from './run-log.ts'

/** The longest process pause that is documented as tolerated, in milliseconds. */
export const pauseBorneMsMax = 500
/**
 * How long after healing a fault may still cause a removal, in milliseconds: for example after a ten-second link
 * failure, or a restart following a disk fault.
 */
export const aftermathMsMax = 15_000
/** The kind of a note that says for how many milliseconds a stopping node has waited for one handler, task or command. */
export const awaitedWorkNote = 'stop-awaits-work'
/** A join logged this soon after a process exits may belong to that process. */
const lateMs = 1_000

/** Faults that do not affect connectivity. */
const toleratedFaults: ReadonlySet<string> = new Set([
  'wall-clock',
  'clock-jump',
  'poison',
  'flood',
  'tour',
  'intruder',
  'thread-freeze',
  'thread-kill',
  'thread-spin',
  'thread-exit',
  'thread-throw',
])

/** Faults that affect only their target. Any other fault may disconnect any pair. */
const singleNodeFaults: ReadonlySet<string> = new Set([
  'kill',
  'kill-all',
  'move-kill',
  'upgrade',
  'journal-lost',
  'disk-lost',
  'stop',
  'stop-hang',
  'restart-storm',
  'pause',
  'freeze',
  'stall',
  'hog',
  'starve',
  'no-handles',
  'disk-slow',
  'disk-full',
  'disk-failing',
  'disk-broken',
])

/** Empty if the log contains no views. */
export function accuracyOf(log: RunLog): readonly AccuracyEvent[] {
  const quietAt = log.findIndex(({ type }) => type === 'quiet')
  // Ignore the final shutdown.
  const seen = quietAt < 0 ? log : log.slice(0, quietAt)
  const members = membersOf(seen)
  const marks = seen.filter(isMark)
  const removed = members.flatMap(({ number: member, name: node, goneMs: atMs }) =>
    atMs === undefined ? [] : [{ type: 'removed', member, node, atMs } as const],
  )
  return [...members.flatMap((member) => faultsOf(member, marks)), ...removed]
}

/** Prefilter: a long run has millions of lines and hundreds of members. */
function isMark(line: RunLine): boolean {
  if (line.type === 'note') return line.kind === 'node-still' || line.kind === awaitedWorkNote
  return line.type === 'fault' || line.type === 'gone'
}

interface Membership {
  readonly number: number
  readonly name: string
  readonly fromMs: number
  /** When its removal was first observed. */
  goneMs?: number
  /** Whether it was draining in its last view, while another member was up. */
  leftSuccessor?: boolean
}

/** All members that were ever up; each process has its own number. */
function membersOf(log: RunLog): Membership[] {
  const views = log.filter((line) => line.type === 'view')
  const places = new Map<number, Membership>()
  const lastViews = new Map<number, number>()
  for (const { members, view, atMs } of views) {
    for (const [number, name, status] of members) {
      lastViews.set(number, Math.max(lastViews.get(number) ?? 0, view))
      if (status === 'up' && !places.has(number)) places.set(number, { number, name, fromMs: atMs })
    }
  }
  for (const place of places.values()) {
    const last = lastViews.get(place.number) ?? 0
    const after = views.find(({ view, atMs }) => view > last && atMs >= place.fromMs)
    if (after === undefined) continue
    place.goneMs = after.atMs
    const members = views.find(({ view }) => view === last)?.members ?? []
    place.leftSuccessor =
      members.some(([number, , status]) => number === place.number && status === 'draining') &&
      members.some(([, , status]) => status === 'up')
  }
  return [...places.values()]
}

function faultsOf(place: Membership, marks: RunLog): MemberFault[] {
  return marks.flatMap((line): MemberFault[] => {
    if (line.type === 'fault' && line.phase === 'begin') return faultIn(line, place, marks)
    const isOfIt = line.node.startsWith(`${place.name}.`)
    const fault = { type: 'fault', member: place.number, isBorne: false } as const
    if (line.type === 'gone' && isOfIt && line.atMs >= place.fromMs - lateMs)
      return [{ ...fault, what: 'process exit', fromMs: line.atMs }]
    if (line.type === 'note' && line.kind === 'node-still' && isOfIt)
      return [
        {
          ...fault,
          what: 'an overloaded machine',
          fromMs: line.atMs - Number(line.why),
          untilMs: line.atMs,
        },
      ]
    return []
  })
}

function faultIn(
  line: FaultLine & RunLine,
  { number: member, name, goneMs = Infinity, leftSuccessor }: Membership,
  marks: RunLog,
): MemberFault[] {
  const { fault: what, on, atMs: fromMs } = line
  if (singleNodeFaults.has(what) && !on.includes(name)) return []
  const end = marks.find((one) => one.type === 'fault' && one.phase === 'end' && one.number === line.number)
  const isStopping = what === 'stop-many' && on.includes(name)
  // While another node serves, a stop may take its whole timeout. Otherwise only the app's own work justifies the wait.
  const stoppedMs =
    leftSuccessor === true && goneMs <= fromMs + stopTimeoutMsDefault
      ? goneMs
      : fromMs + awaitedWorkMs(line, marks)
  const untilMs = end && (isStopping ? Math.max(end.atMs, stoppedMs) : end.atMs)
  const isShort = (what === 'pause' || what === 'freeze') && (untilMs ?? Infinity) - fromMs <= pauseBorneMsMax
  return [{ type: 'fault', member, what, fromMs, untilMs, isBorne: toleratedFaults.has(what) || isShort }]
}

/** Nodes that stop together wait for each other, so the longest work on any of them counts. */
function awaitedWorkMs({ on, atMs: fromMs }: FaultLine & RunLine, marks: RunLog): number {
  const lengths = marks.flatMap((line) => {
    if (line.type !== 'note' || line.kind !== awaitedWorkNote) return []
    const lengthMs = Number(line.why)
    const isOfStop = line.atMs - lengthMs >= fromMs && line.atMs <= fromMs + stopTimeoutMsDefault
    return isOfStop && on.some((name) => line.node.startsWith(`${name}.`)) ? lengthMs : []
  })
  return Math.max(0, ...lengths)
}
