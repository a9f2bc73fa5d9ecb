// Subscriptions to lifecycle events.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { EventKind, LifecycleEvent } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { ThreadContext } from '../../framework/context.ts'

/**
 * Calls `follow`, which must not throw, for each event from now on.
 * @param attempt the first half of the fault's message: `follow the events`
 * @returns the way to end it
 * @throws {Fault} `followers-full`
 */
export function subscribeToEvents(
  local: ThreadContext,
  attempt: string,
  follow: (event: LifecycleEvent) => void,
): () => void {
  const { events } = local.runtime.host
  if (!events.follow(follow)) {
    throw new Fault('followers-full', `Cannot ${attempt}: too many event subscribers`, {
      hint: 'Stop another "tail" first.',
    })
  }
  return () => events.unfollow(follow)
}

/** An action on an actor and the events that signal its completion. */
export interface ActAndEvent {
  readonly cell: Cell
  readonly kinds: readonly EventKind[]
  readonly act: () => void
  readonly ms: number
  readonly signal: AbortSignal
}

/**
 * Runs the action and waits for one of the events, which may fire synchronously. At the subscriber limit it waits
 * one event-loop turn instead, so that operators can still act.
 * @returns false if none came in time
 * @throws {Fault} `command-cancelled`
 */
export async function actAndAwaitEvent(
  local: ThreadContext,
  { cell, kinds, act, ms, signal }: ActAndEvent,
): Promise<boolean> {
  const { events, clock } = local.runtime.host
  const { promise, resolve } = Promise.withResolvers<void>()
  const follow = ({ subject, kind }: LifecycleEvent): void => {
    if (subject === cell && kinds.includes(kind)) resolve()
  }
  const isHeard = events.follow(follow)
  try {
    act()
    if (!isHeard) clock.later(resolve)
    return (await within(clock, { ms, signal }, promise)) !== expired
  } finally {
    events.unfollow(follow)
  }
}
