// Finds the work that a handoff or a stop would cut short, and asks actors to begin no more of it.
import { busy } from '../cell/cell-flags.ts'
import type { Cell, Host } from '../cell/cell.ts'
import type { Activity } from './work.ts'

/** A request lapses unless it is repeated, so a handoff that is abandoned needs no cleanup. */
export const windDownMs = 1_000
const windDownUntilMs = new WeakMap<Cell | Host, number>()

/** Asks one entity, or all actors of a thread, to postpone work that could run elsewhere, such as workflow steps. */
export function requestWindDown(subject: Cell | Host, nowMs: number): void {
  windDownUntilMs.set(subject, nowMs + windDownMs)
}

export function isWindingDown(subject: Cell | Host, nowMs: number): boolean {
  return nowMs < (windDownUntilMs.get(subject) ?? nowMs)
}

/** For how long the actor's handler or hook has run; undefined if none runs. */
export function handlerAgeMs(cell: Cell, nowMs: number): number | undefined {
  if ((cell.flags & busy) !== 0) return nowMs - (cell.busySinceMs ?? nowMs)
  return undefined
}

/** The names of the actor's tasks, streams and read-only handlers that should be allowed to finish. */
export function backgroundWorkOf(
  cell: Cell,
  isWanted: (activity: Activity) => boolean = () => true,
): string[] {
  const activities = cell.extrasIfAny?.work?.activities.values() ?? []
  return [...activities].filter(isWanted).flatMap(({ awaitedAs }) => awaitedAs ?? [])
}
