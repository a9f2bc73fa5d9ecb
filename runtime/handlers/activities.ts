// Tracks an incarnation's work outside its running handler: tasks, deferred replies, calls and subscriptions.
import { quiescePending, replying, working } from '../cell/cell-flags.ts'
import { Fault } from '../faults/fault.ts'
import { runOwnedHook } from '../cell/hook.ts'
import { Envelope } from '../protocol/envelope.ts'
import { Work } from './work.ts'
import type { Cell } from '../cell/cell.ts'
import type { Reader, Activity } from './work.ts'

/** Tasks, deferred replies, cancellable calls and running read-only handlers per actor, in total. */
export const activitiesMax = 100_000

export function workOf({ extras }: Cell): Work {
  extras.work ??= new Work()
  return extras.work
}

export function findActivity(cell: Cell, key: string): Activity | undefined {
  return cell.extrasIfAny?.work?.activities.get(key)
}

export function hasUninterruptibleTask(cell: Cell): boolean {
  return (
    cell.extrasIfAny?.work?.activities
      .values()
      .some(({ isUninterruptible }) => isUninterruptible === true) === true
  )
}

/** Whether messages that the actor has taken are unfinished: stashed, deferred, or continued in a task or reader. */
export function hasUnfinishedWork({ extrasIfAny: extras, mailbox }: Cell): boolean {
  const { work, stash = [] } = extras ?? {}
  if (mailbox.count + stash.length + (work?.readers ?? 0) > 0) return true
  return work?.activities.keys().some((key) => /^(task|reply|call):/.test(key)) === true
}

/** The fault to report if the actor cannot take on another activity. */
export function capacityFault(cell: Cell): Fault | undefined {
  if ((cell.extrasIfAny?.work?.activities.size ?? 0) < activitiesMax) return undefined
  return new Fault(
    'work-full',
    `Cannot start more work in "${cell.path}": it has ${activitiesMax} pending tasks, replies and calls`,
    { hint: 'Limit concurrency, or spread the work over more actors.' },
  )
}

export function addActivity(cell: Cell, activity: Activity): void {
  workOf(cell).activities.set(activity.key, activity)
  cell.flags |= working
}

/** Returns false if the activity has already ended. */
export function removeActivity(cell: Cell, activity: Activity): boolean {
  const work = cell.extrasIfAny?.work
  if (work?.activities.get(activity.key) !== activity) return false
  work.activities.delete(activity.key)
  if (work.activities.size === 0) cell.flags &= ~working
  return true
}

/** Counts a read-only handler as finished, and continues a stop or move that waited for it. */
export function readerFinished(cell: Cell): void {
  const work = workOf(cell)
  if (--work.readers > 0) return
  work.whenDrained?.()
  if ((cell.flags & quiescePending) !== 0) cell.host.quiescence?.stateChanged(cell)
}

/** Aborts all work at the end of an incarnation. */
export function abortActivities(cell: Cell): void {
  // Abort listeners are actor code, and may start more work.
  for (let work = cell.extrasIfAny?.work; work !== undefined; work = cell.extrasIfAny?.work) {
    const { activities, lifetime } = work
    cell.extras.work = undefined
    cell.flags &= ~(working | replying)
    const fault = abandonedFault(cell)
    runOwnedHook(cell, () => {
      for (const activity of activities.values()) activity.abort(fault)
      lifetime?.abort(fault)
    })
  }
}

/** Keeps `self.signal` aborted while the resources close, until the incarnation ends or they reopen. */
export function abortSignalForDisposal(cell: Cell): void {
  const lifetime = (workOf(cell).lifetime ??= new AbortController())
  runOwnedHook(cell, () => lifetime.abort(abandonedFault(cell)))
}

/** Gives resources that reopen after a failed move a fresh `self.signal`. */
export function renewSignal({ extrasIfAny }: Cell): void {
  if (extrasIfAny?.work?.lifetime?.signal.aborted === true) extrasIfAny.work.lifetime = undefined
}

function abandonedFault({ path }: Cell): Fault {
  return new Fault(
    'handler-abandoned',
    `Cannot continue in "${path}": the actor stopped, restarted or moved`,
    {
      hint: 'Treat the outcome as unknown.',
      outcome: 'unknown',
    },
  )
}

/** Replaces all work with messages at the front of the mailbox, which take effect whether or not the move succeeds. */
export function handOverActivities(cell: Cell): void {
  const activities = [...(cell.extrasIfAny?.work?.activities.values() ?? [])]
  const messages = activities.flatMap((activity) =>
    removeActivity(cell, activity) ? (runOwnedHook(cell, () => activity.handOver()) ?? []) : [],
  )
  // Deferred replies go first, so that the handler of an interrupted task can answer them.
  messages.sort((a, b) => Number(b.origin !== undefined) - Number(a.origin !== undefined))
  for (const { name, payload, origin } of messages.toReversed()) {
    cell.accepted++
    cell.mailbox.unshift(new Envelope(cell, name, payload, undefined, origin))
  }
}

export function readersOf({ extrasIfAny }: Cell): Reader[] {
  const work = extrasIfAny?.work
  return work === undefined || work.readers === 0
    ? []
    : [...work.activities.values()].flatMap(({ reader }) => reader ?? [])
}
