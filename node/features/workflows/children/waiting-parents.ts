// Keeps count of the parents that wait for a run, so that one of them does not cancel a child that others share.
//
// A waiting parent is named by its call: its path, its run id and the key of its step. The call that started the run
// waits without a record, so a child with one parent writes nothing more. Any other call joins after its checks, and
// every call leaves when it gives up. Both are idempotent, because an interrupted attempt repeats them.
import { callOf, isActive, parentMetadata, waitingCallsOf } from '../history/history.ts'
import { AppClock } from '../../../platform/app-clock.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { History } from '../history/history.ts'
import type { RunLog } from '../history/run-log.ts'

export function mustJoin(history: History, call: string): boolean {
  return isActive(history) && !waitingCallsOf(history).has(call)
}

export function isAwaitedByOthers(history: History, call: string): boolean {
  // A user who has started the run never leaves. Runs without `countsByEntity` may be too old to name their parent.
  if (history.metadata?.[parentMetadata] === undefined && history.countsByEntity === true) return true
  const isOther = (one: string): boolean => one !== call
  if (history.parents?.map(callOf).some(isOther) === true) return true
  return waitingCallsOf(history).values().some(isOther)
}

export function recordLeaving(log: RunLog, call: string): void {
  if (waitingCallsOf(log.history).has(call)) log.record('parentLeft', call)
  const { parents = [] } = log.history
  const others = parents.filter((parent) => callOf(parent) !== call)
  if (others.length < parents.length) log.record('parentsChanged', others)
}

/** A parent that has not joined makes itself known by polling its child within this time, also after a restart. */
const unknownParentsMs = 12_000
const knownFromMs = new WeakMap<Host, number>()

/**
 * For a parent that began before its cluster counted parents, and is about to cancel a child that others like it may share.
 * No further unknown parent appears, so each thread waits only once.
 */
export async function untilParentsAreKnown(host: Host, stopped: AbortSignal): Promise<void> {
  const clock = new AppClock(host.clock)
  const dueMs = knownFromMs.get(host) ?? clock.now() + unknownParentsMs
  knownFromMs.set(host, dueMs)
  if (dueMs > clock.now()) await clock.sleep(dueMs - clock.now(), stopped)
}
