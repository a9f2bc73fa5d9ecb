// Keeps entities readable while the journal's disk is full.
//
// An entity runs ahead of its journal, so a failed append fails the reads behind it too, and restarts the entity with a
// backoff. Once several appends in a row have found the disk full, entities therefore stop running ahead, and refuse
// changes without appending them. After a pause, appends test the disk again.
import type { Clock } from '../../contracts/clock.ts'
import type { Fault } from '../../faults/fault.ts'

const failuresUntilFull = 3
/** Longer than the backoff of a restart, so that an entity can work off its mailbox between two attempts. */
const pauseMs = 2_000

/** By the `Durability` of a thread. */
const streaks = new WeakMap<
  object,
  { readonly count: number; readonly fault: Fault; readonly atMs: number }
>()

export function noteAppend(durability: object, fault: Fault | undefined, clock: Clock): void {
  if (fault === undefined) streaks.delete(durability)
  else if (fault.code === 'journal-full' && fault.outcome !== 'unknown')
    streaks.set(durability, { count: (streaks.get(durability)?.count ?? 0) + 1, fault, atMs: clock.now() })
}

/** Whether the last append has found the disk full. */
export function hasFailedAppend(durability: object): boolean {
  return streaks.has(durability)
}

export function isDiskFull(durability: object): boolean {
  return (streaks.get(durability)?.count ?? 0) >= failuresUntilFull
}

/** @throws {Fault} `journal-full` */
export function refuseIfDiskFull(durability: object, clock: Clock): void {
  const streak = streaks.get(durability)
  if (streak !== undefined && isDiskFull(durability) && clock.now() < streak.atMs + pauseMs)
    throw streak.fault
}
