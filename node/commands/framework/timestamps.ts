// Converts node-relative times to ISO dates.
import type { ThreadContext } from './context.ts'

/** A time since the node's start, as events and dead letters carry it, as an ISO date. */
export function wallText(local: ThreadContext, sinceStartMs: number): string {
  return new Date(local.runtime.startedAtWallMs + sinceStartMs).toISOString()
}

/** A time of the node's monotonic clock as an ISO date. */
export function clockText(local: ThreadContext, clockMs: number): string {
  const { clock } = local.runtime.host
  return new Date(clock.wall() - Math.max(0, clock.now() - clockMs)).toISOString()
}
