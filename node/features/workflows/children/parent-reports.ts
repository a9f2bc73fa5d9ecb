// Tells the waiting parents of a run's end, so that they can passivate until then.
//
// A report is a reliable message with the whole result, and commits together with the removal of its parent from the
// list. Only a window of reports is unacknowledged at a time, which bounds a commit and the outbox.
import { localRef } from '../../../../runtime/messaging/ref.ts'
import { callOf, hasEnded, isActive, parentsBesides } from '../history/history.ts'
import { workflowValueBytesMax } from '../history/run-log.ts'
import { inAllTenants } from '../../../../runtime/cell/tenants/scope.ts'
import type { Durable } from '../../../../runtime/durable/durable.ts'
import type { ChildReport } from './child.ts'
import type { History, WaitingParent, WorkflowSelf } from '../history/history.ts'
import type { RunLog } from '../history/run-log.ts'

/** Parents to which one run reports its end. Further ones stay in memory and keep asking. */
export const reportedParentsMax = 10_000
/** So many reports fit one commit whatever their size. */
const windowLeast = 8
const windowMost = 1_000
/** How soon a run that has more reports to send looks for room in the window. */
export const nextReportsMs = 500
/** Below the default timeout of the `delete` that waits for it. */
const deliveryMs = 4_000

/** The change that makes the run report to this parent. Undefined if the parent must keep asking. */
export function admissionOf(
  { state }: WorkflowSelf,
  parent: WaitingParent,
): ((log: RunLog) => void) | undefined {
  const others = parentsBesides(state, parent)
  if (!isActive(state) || others.length >= reportedParentsMax) return undefined
  return (log) => log.record('parentAdded', parent)
}

/** Call before a run ends otherwise than with `compensation-failed`. A parent that has got that fault then hears of this end too. */
export function addConcernedParents(log: RunLog): void {
  const { concernedCalls = [], parents = [] } = log.history
  const waiting = new Set(parents.map(callOf))
  const added = concernedCalls
    .filter((call) => !waiting.has(call))
    .map((call) => {
      const [path = '', runId = '', ...key] = call.split(' ')
      // No attempt waits for this report.
      return { path, runId, key: key.join(' '), attempts: 0 }
    })
  if (added.length > 0) log.record('parentsChanged', [...parents, ...added])
}

export function hasUnsentReports(history: History): boolean {
  return hasEnded(history) && (history.parents?.length ?? 0) > 0
}

/** Deleting the run would drop its reliable messages. */
export function owesReports(self: WorkflowSelf): boolean {
  return hasUnsentReports(self.state) || unackedCount(self) > 0
}

/** Call before a commit. */
export function sendReports(self: WorkflowSelf, log: RunLog): void {
  if (!hasUnsentReports(log.history)) return
  const { parents = [], result, fault } = log.history
  const count =
    parents.length <= windowLeast
      ? parents.length
      : windowFor(log.sizeOf([result, fault])) - unackedCount(self)
  if (count <= 0) return
  for (const parent of parents.slice(0, count))
    asReply(self, () =>
      self.lookup(parent.path).tell('childEnded', { ...parent, result, fault }, { reliable: true }),
    )
  log.record('parentsChanged', parents.slice(count))
}

/**
 * Repeats the outstanding reports as asks, so that the run can be deleted without waiting for its outbox. A parent
 * ignores a report that it already has. Unless every parent answers, all reports stay outstanding.
 */
export async function deliverReports(self: WorkflowSelf, log: RunLog): Promise<void> {
  const { parents = [], result, fault } = self.state
  const unacked = [...(durableOf(self)?.deliveryState.unacked.values() ?? [])].flat()
  if (unacked.some(({ name }) => name !== 'childEnded')) return
  const reports = [
    ...unacked.map(({ payload }) => payload as ChildReport),
    ...Array.from(parents, (parent) => ({ ...parent, result, fault })),
  ]
  const count = windowFor(log.sizeOf([result, fault]))
  const deliver = (report: ChildReport): Promise<unknown> =>
    asReply(self, () => self.lookup(report.path).ask('childEnded', report, { timeoutMs: deliveryMs }))
  for (let at = 0; at < reports.length; at += count) {
    const outcomes = await Promise.allSettled(reports.slice(at, at + count).map(deliver))
    if (outcomes.some(({ status }) => status === 'rejected')) return
  }
  for (const { to } of unacked) durableOf(self)?.outbox.discard(to)
  log.record('parentsChanged', [])
  await log.commit()
}

/** A report answers the parent's own request, so a shared run may send it to a run of a tenant. */
function asReply<T>({ ref }: WorkflowSelf, send: () => T): T {
  return inAllTenants(localRef(ref).host, send)
}

function windowFor(reportBytes: number): number {
  const fitting = Math.floor((windowLeast * workflowValueBytesMax) / reportBytes)
  return Math.min(windowMost, Math.max(windowLeast, fitting))
}

function durableOf({ ref }: WorkflowSelf): Durable | undefined {
  return localRef(ref).runningCell?.extras.durable as Durable | undefined
}

function unackedCount(self: WorkflowSelf): number {
  return durableOf(self)?.deliveryState.unackedCount ?? 0
}
