// The argument of `node.project` and its validation.
import { checkName } from '../../../runtime/contracts/path.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { describeValue } from './describe-value.ts'
import type { EventFilter } from './event-filter.ts'
import type { From } from './position.ts'
import type { RecordedEvent, Upcast } from './recorded-event.ts'

/** Default number of events between checkpoints. */
export const saveEventsDefault = 10_000
export const saveEventsMax = 1_000_000
/** Default maximum delay between applying an event and checkpointing it. */
export const saveMsDefault = 1_000
/** One hour. */
export const saveMsMax = 3_600_000

/** Applies one event by mutating the state. May be async; the next event waits for it. */
export type ProjectionHandler<S, P> = (state: S, event: RecordedEvent<P>) => unknown

/** Defines a read model. `S` is its state; `E` maps event names to payload types. */
export interface ProjectionSpec<S, E> extends EventFilter {
  /** One path segment, under which the checkpoint is stored. */
  readonly name: string
  /** Start position if there is no checkpoint; default `start`. */
  readonly from?: From | undefined
  /** The state before the first event: plain data. */
  readonly state: () => S
  /** Handlers by event name; other events are ignored. `$forgotten` marks the deletion of an actor's history. */
  readonly on: { readonly [K in keyof E]: ProjectionHandler<S, E[K]> }
  /** Version of the state and handlers; raising it rebuilds the projection. A positive integer, default 1. */
  readonly version?: number | undefined
  /** Applied to every event. By default the definition's `upcast` is applied to old events. */
  readonly upcast?: Upcast | undefined
  /** When a handler throws: `stop` the projection (default), or `skip` and count the event. */
  readonly onError?: 'stop' | 'skip' | undefined
  /** Events between checkpoints, 1 to 1,000,000; default 10,000. */
  readonly saveEvents?: number | undefined
  /** Maximum delay before an applied event is checkpointed, in milliseconds, 1 to 3,600,000; default 1,000. */
  readonly saveMs?: number | undefined
}

/** A spec with its types erased. */
export type AnyProjectionSpec = ProjectionSpec<unknown, Readonly<Record<string, unknown>>>

/** @throws {Fault} `projection-invalid` `name-invalid` */
export function checkSpec(spec: AnyProjectionSpec): void {
  const { name, state, on, upcast, version, onError, saveEvents, saveMs } = Object(spec) as AnyProjectionSpec
  checkName(name)
  if (typeof state !== 'function') refuse(name, 'its state is not a function')
  if (typeof on !== 'object' || on === null) refuse(name, 'its on is not a table of handlers')
  for (const [event, handler] of Object.entries(on))
    if (typeof handler !== 'function') refuse(name, `its on.${describeValue(event)} is not a function`)
  if (upcast !== undefined && typeof upcast !== 'function') refuse(name, 'its upcast is not a function')
  if (onError !== undefined && onError !== 'stop' && onError !== 'skip')
    refuse(name, `its onError is ${describeValue(onError)}, not stop or skip`)
  checkRange(name, 'version', [version, Number.MAX_SAFE_INTEGER])
  checkRange(name, 'saveEvents', [saveEvents, saveEventsMax])
  checkRange(name, 'saveMs', [saveMs, saveMsMax])
}

function checkRange(name: string, field: string, [value, max]: readonly [unknown, number]): void {
  if (value === undefined) return
  if (Number.isSafeInteger(value) && (value as number) >= 1 && (value as number) <= max) return
  refuse(name, `its ${field} is ${describeValue(value)}, not a whole number from 1 to ${max}`)
}

function refuse(name: string, problem: string): never {
  throw new Fault('projection-invalid', `Cannot start the projection "${name}": ${problem}`, {
    hint: 'Fix the spec passed to node.project.',
  })
}
