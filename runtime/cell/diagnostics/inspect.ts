// Read-only views of an actor's status and counters.
import { accountOf } from './accounting.ts'
import { busy, closed, down, ended, halting, starting, suspended, queued } from '../cell-flags.ts'
import type { Account } from './accounting.ts'
import type { Cell } from '../cell.ts'

/**
 * `starting`: in its `started` hook, or waiting for an earlier sibling's start.
 * `busy`: in an async handler or hook. `suspended`: by an operator. `failed`:
 * awaiting restart. `ended`: terminated.
 */
export type ActorStatus = 'running' | 'starting' | 'busy' | 'suspended' | 'stopping' | 'failed' | 'ended'

/** All statuses, most urgent first. */
export const actorStatuses: readonly ActorStatus[] = [
  'failed',
  'stopping',
  'suspended',
  'busy',
  'starting',
  'running',
  'ended',
]

/** Inapplicable fields are null, so every row has the same keys. */
export interface ActorView extends Account {
  readonly path: string
  readonly definition: string
  readonly version: number
  readonly behaviour: string
  readonly status: ActorStatus
  readonly restarts: number
  readonly children: number
  /** Thread time across all incarnations. Sampled for short messages; excludes code after an `await`. */
  readonly cpuMs: number
  /** How long its async handler or hook has run, in milliseconds. */
  readonly busyMs: number | null
  /** The message that this handler handles; null in a hook. */
  readonly message: string | null
  /** Remaining backoff delay. */
  readonly startsInMs: number | null
}

/** Describes a cell in constant time. */
export function describe(cell: Cell): ActorView {
  const extras = cell.extrasIfAny
  const nowMs = cell.host.clock.now()
  const isBusy = (cell.flags & busy) !== 0 && cell.busySinceMs !== undefined
  return {
    path: cell.path,
    definition: cell.definition.name,
    version: cell.definition.version,
    behaviour: cell.behaviour.name,
    status: statusOf(cell),
    restarts: extras?.restarts ?? 0,
    children: cell.childCount,
    cpuMs: cell.cpuMs,
    ...accountOf(cell),
    busyMs: isBusy ? Math.max(0, nowMs - (cell.busySinceMs ?? nowMs)) : null,
    message: cell.participant?.lock?.description ?? cell.current?.name ?? null,
    startsInMs: extras?.nextStartMs === undefined ? null : Math.max(0, extras.nextStartMs - nowMs),
  }
}

export function statusOf(cell: Cell): ActorStatus {
  const { flags } = cell
  if ((flags & ended) !== 0) return 'ended'
  if ((flags & halting) !== 0) return 'stopping'
  if ((flags & queued) !== 0) return 'starting'
  if ((flags & down) !== 0) return 'failed'
  if ((flags & closed) !== 0) return 'stopping'
  if ((flags & suspended) !== 0) return 'suspended'
  if ((flags & busy) === 0) return 'running'
  return (flags & starting) === 0 ? 'busy' : 'starting'
}
