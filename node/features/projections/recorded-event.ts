// Decodes and upcasts the events in journal records.
import { isKeyStream } from '../../../runtime/durable/keys/key-archive.ts'
import { isForgetting } from '../../../runtime/durable/state/replay.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { revertedEvent } from '../../../runtime/protocol/system-messages.ts'
import { payloadForReader } from '../../../runtime/durable/state/shared-objects.ts'
import type { OldEvent } from '../../../runtime/definitions/actor.ts'
import type { CommitCodec, JournalEvent } from '../../../runtime/contracts/commit.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { FilterDefinition, UpcastEvent } from './event-filter.ts'
import type { SavedStates } from './saved-states.ts'

/** The synthetic event that marks the deletion of an actor's history. */
export const forgottenName = '$forgotten'
/** The synthetic event whose payload is a saved state. */
const stateName = '$state'

/** A persisted event. The payload type `P` is not checked at runtime. */
export interface RecordedEvent<P = unknown> {
  /** The record's journal position, increasing. Events persisted together share it. With `scope: 'cluster'`, a counter of this reader. */
  readonly position: number
  /** Index within the record, from 0. */
  readonly index: number
  /** The actor's path. */
  readonly actor: string
  /** The record's per-actor sequence number, from 1. */
  readonly seq: number
  /** When it was appended, in milliseconds since 1970. */
  readonly atMs: number
  readonly event: string
  readonly payload: P
  /** The version of the payload as it was written. */
  readonly version: number
  readonly tags: readonly string[]
}

/** Converts a stored event to its current form. Returning undefined drops it. */
export type Upcast = (event: OldEvent) => UpcastEvent | undefined

/** All events of a record, as they were written. @throws {Fault} `frame-malformed` */
export function eventsOf(record: JournalRecord, codec: CommitCodec, states?: SavedStates): RecordedEvent[] {
  const { position, id, seq, atMs, tags, kind, body } = record
  const commit = codec.decode(body)
  const events = (commit.events ?? []).map((event): JournalEvent => [
    event[0],
    payloadForReader(event),
    event[2],
  ])
  const end: JournalEvent[] =
    isForgetting(kind, commit) && !isKeyStream(id) ? [[forgottenName, undefined, 1]] : []
  const saved = states?.stateOf(record, commit)
  if (states !== undefined && saved !== undefined)
    end.push([stateName, saved.state, states.definition.version])
  return [...events, ...end].map(([event, payload, version], index) => ({
    position,
    index,
    actor: id,
    seq,
    atMs,
    event,
    // A projection cannot undo events, so it gets the resulting state.
    payload: event === revertedEvent ? { ...(payload as object), state: commit.state?.data } : payload,
    version,
    tags,
  }))
}

/** @returns the event in its current form, or undefined if it is dropped @throws {Fault} `upcast-failed` */
export function upcasted(event: RecordedEvent, upcast: Upcast | undefined): RecordedEvent | undefined {
  if (upcast === undefined || [forgottenName, revertedEvent, stateName].includes(event.event)) return event
  try {
    const { payload, version } = event
    const now = upcast({ name: event.event, payload, version })
    return now === undefined ? undefined : { ...event, event: now.name, payload: now.payload }
  } catch (error) {
    throw upcastFailed(event, error)
  }
}

/** Wraps a definition's `upcast`, if any, so that it applies only to older versions and removed event names. */
export function upcastOf(definition: FilterDefinition | undefined): Upcast | undefined {
  const { spec } = definition ?? {}
  if (spec?.upcast === undefined) return undefined
  const versions = Object(spec.eventVersions) as Readonly<Record<string, number | undefined>>
  const events = Object(spec.events) as object
  return (event) => {
    const isCurrent = Object.hasOwn(events, event.name) && event.version >= (versions[event.name] ?? 1)
    return isCurrent ? event : spec.upcast?.(event)
  }
}

function upcastFailed({ event, version, actor, position }: RecordedEvent, error: unknown): Fault {
  const { name, message } = describeThrown(error)
  return new Fault(
    'upcast-failed',
    `Cannot read "${event}" of version ${version} of "${actor}" at position ${position}: its upcast threw ${name}: ${message}`,
    { hint: 'Fix the upcast and resume from this position.', cause: error, details: { position, actor } },
  )
}
