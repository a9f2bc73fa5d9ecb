// The timestamped events of a simulated or real run, stored as NDJSON.
import type { ExitLine, HomeLine, WatcherView } from '../checkers/check-down-causes.ts'
import type { HistoryEvent } from './history.ts'
import type { JournalEvent } from './journal-history.ts'
import type { MessageId } from './delivery-history.ts'
import type { LifecycleEntry } from './lifecycle-history.ts'
import type { ActiveInterval } from '../checkers/check-single.ts'
import type { Operation } from '../linearizability/model.ts'
import type { RegisterCall, RegisterReply } from '../linearizability/built-in-models.ts'

export interface LineHeader {
  /** On a clock shared by all nodes: the simulator's, or the machine's monotonic clock. */
  readonly atMs: number
  /** The node incarnation, such as `n2.3`, or `run` for the controller. */
  readonly node: string
}

/** The incarnation and epoch of the handling actor, for C-SINGLE. */
export interface IncarnationInfo {
  readonly life?: number
  readonly epoch?: number
}

/** How much of an ask's lateness was due to its node being paused. */
export interface PauseInfo {
  readonly stillMs?: number
}

/** A node installed a membership view. */
export interface ViewLine {
  readonly type: 'view'
  readonly view: number
  readonly members: readonly (readonly [number: number, name: string, status: string])[]
}

/** A node process died. Its pending asks and watches need not complete. */
export interface NodeGone {
  readonly type: 'gone'
}

/** A fault was injected or healed; both lines have the same number. */
export interface FaultLine {
  readonly type: 'fault'
  readonly number: number
  readonly fault: string
  readonly phase: 'begin' | 'end'
  /** The target nodes. */
  readonly on: readonly string[]
}

/** The reliable messages that a durable actor has sent and applied, in order, read when nothing is in flight. */
export interface DeliveriesLine {
  readonly type: 'letters'
  readonly by: string
  readonly sent: readonly { readonly id: MessageId; readonly to: string }[]
  readonly taken: readonly MessageId[]
}

/** A write of the workload has ended. */
export interface RequestLine {
  readonly type: 'request'
  /** The name of the node that sent it. */
  readonly from: string
  readonly isOk: boolean
  readonly tookMs: number
}

/** A durable actor acknowledged a send, which must stay in its `sent` list. */
export interface AcknowledgedLine {
  readonly type: 'acknowledged'
  readonly id: MessageId
  readonly by: string
}

/** A handler failed on a reliable message in runtime `place`. */
export interface FailedAttemptLine {
  readonly type: 'stumbled'
  readonly id: MessageId
  readonly place: number
  /** Activation id. */
  readonly stay: number
}

/** A message was in a runtime's quarantine at the end of the run. */
export interface QuarantinedLine {
  readonly type: 'quarantined'
  readonly id: MessageId
  readonly place: number
}

/** A move started. The node's next ask targets that root and measures the pause. */
export interface MoveLine {
  readonly type: 'moving'
  readonly root: string
}

/** A register operation, logged at the end. `invoked` and `returned` are positions in a total order. */
export type CallLine = { readonly type: 'call' } & Operation<RegisterCall, RegisterReply>

/** A journal request or response. All processes of a node share one history. */
export interface JournalLine {
  readonly type: 'journal'
  readonly journal: string
  readonly event: JournalEvent
}

/** An actor lifecycle event. */
export interface LifecycleLine {
  readonly type: 'life'
  /** The runtime index; each runtime has its own history. */
  readonly place: number
  readonly event: LifecycleEntry
}

/** An informational event such as `node-frozen`. `node-still` gives the length of a process pause in milliseconds. */
export interface Note {
  readonly type: 'note'
  readonly kind: string
  readonly why?: string
}

/** Lines that the message checkers ignore. */
export type OtherLine =
  | ActiveInterval
  | ViewLine
  | NodeGone
  | FaultLine
  | DeliveriesLine
  | AcknowledgedLine
  | RequestLine
  | FailedAttemptLine
  | MoveLine
  | QuarantinedLine
  | CallLine
  | JournalLine
  | LifecycleLine
  | HomeLine
  | ExitLine
  | Note

export type RunEvent = (HistoryEvent & IncarnationInfo & PauseInfo & WatcherView) | OtherLine
export type RunLine = LineHeader & RunEvent

/** Sorted by time; ties within a node keep their write order. */
export type RunLog = readonly RunLine[]

export function runLineText(line: RunLine): string {
  return `${JSON.stringify(line)}\n`
}

/** Serializes a log as NDJSON. */
export function runLogText(log: RunLog): string {
  return log.map(runLineText).join('')
}

/** Parses the output of `runLogText`, ignoring an incomplete last line. */
export function readRunLog(text: string): RunLog {
  const whole = text.slice(0, text.lastIndexOf('\n') + 1)
  const lines = whole.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as RunLine]))
  return inOrder(lines)
}

export function inOrder(lines: readonly RunLine[]): RunLog {
  return lines.toSorted((a, b) => a.atMs - b.atMs)
}
