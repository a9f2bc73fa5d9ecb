// Finds the mistakes in an `upgrade` that give a wrong state without an error.
import { isDeepStrictEqual } from 'node:util'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { appliedTo, commitOf, journalSource } from '../../../runtime/durable/state/replay.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { patchedState } from '../../../runtime/durable/state/patches/apply.ts'
import { isPlainObject } from '../../../runtime/base/predicates.ts'
import type { Commit, JournalEvent } from '../../../runtime/contracts/commit.ts'
import type { Durability } from '../../../runtime/durable/durable-context.ts'
import type { StoredActor } from '../../../runtime/durable/state/replay.ts'
import type { Problem } from './findings.ts'

export async function upgradeProblem(
  { journal, codec }: Durability,
  entity: StoredActor,
): Promise<Problem | undefined> {
  const last: { state?: Commit['state']; events: JournalEvent[] } = { events: [] }
  await journalSource(journal, entity.id)('snapshot', (record) => {
    const { converted, state = converted, events = [], patch } = commitOf(codec, record)
    if (patch !== undefined && last.state !== undefined) last.state = patchedState(last.state, patch)
    if (state !== undefined) Object.assign(last, { state, events: [] })
    if (record.kind === 'commit') last.events.push(...events)
  })
  const { version, spec, keepsState } = entity.definition
  if (last.state === undefined || last.state.version >= version) return undefined
  const lost = keepsState ? lostField(entity, last.state) : undefined
  if (lost !== undefined)
    return { level: 'failure', claim: `get no value for "${escapeText(lost, 64)}" from the upgrade` }
  const field = last.events.length > 0 ? outdatedField(entity, last.state, last.events) : undefined
  if (field === undefined)
    return last.state.version < version - 1 && spec.upgrade?.length === 1
      ? {
          level: 'warning',
          claim: `still have version ${last.state.version}, and the upgrade does not take the version as its second argument`,
        }
      : undefined
  return {
    level: 'failure',
    claim: `get an outdated "${escapeText(field, 64)}", because the upgrade derives it before their latest events and no event function updates it`,
  }
}

/** A new version without an upgrade replays the events on today's defaults, instead of those that the entity began with. */
export async function initialStateProblem(
  { journal, codec }: Durability,
  entity: StoredActor,
): Promise<Problem | undefined> {
  const { version, spec, keepsState } = entity.definition
  if (keepsState || version === 1 || spec.upgrade !== undefined) return undefined
  const [first] = await journal.read(entity.id, 1, 1)
  const { state } = first?.kind === 'commit' ? commitOf(codec, first) : {}
  const [began, initial] = [state?.data, entity.fresh()]
  if (state?.version === version || !isPlainObject(began) || !isPlainObject(initial)) return undefined
  const field = Object.keys(initial).find(
    (one) => Object.hasOwn(began, one) && !isDeepStrictEqual(began[one], initial[one]),
  )
  if (field === undefined) return undefined
  return {
    level: 'warning',
    claim: `began with another "${escapeText(field, 64)}" than state() gives, which only an upgrade or an earlier migration keeps`,
  }
}

/** A field that the upgrade sets to undefined, as when it reads a misspelled one. */
function lostField(entity: StoredActor, { data, version }: NonNullable<Commit['state']>): string | undefined {
  const [upgraded, initial] = [entity.definition.spec.upgrade?.(copyData(data), version), entity.fresh()]
  if (!isPlainObject(data) || !isPlainObject(upgraded) || !isPlainObject(initial)) return undefined
  return Object.keys(initial).find(
    (field) =>
      Object.hasOwn(upgraded, field) &&
      upgraded[field] === undefined &&
      (initial[field] ?? null) !== null &&
      !(Object.hasOwn(data, field) && data[field] === undefined),
  )
}

/**
 * The upgrade gets the last stored state, and the later events are applied to its result. A derived field that the event
 * functions do not keep current therefore differs from what an upgrade after the events would give.
 */
function outdatedField(
  entity: StoredActor,
  { data, version }: NonNullable<Commit['state']>,
  events: readonly JournalEvent[],
): string | undefined {
  const upgraded = (state: unknown): Record<string, unknown> =>
    fieldsIn(entity.definition.spec.upgrade?.(copyData(state), version))
  const afterEvents = (state: unknown): Record<string, unknown> =>
    fieldsIn(events.reduce((next, event) => appliedTo(next, entity, 0, copyData(event)), copyData(state)))
  if (!isPlainObject(data)) return undefined
  try {
    // A field that reads the clock differs between the first and the last of these too.
    const [early, late, repeated] = [upgraded(data), upgraded(afterEvents(data)), upgraded(data)]
    const actual = afterEvents(early)
    const differs = (field: string, a: typeof late, b = actual): boolean =>
      !isDeepStrictEqual(a[field], b[field])
    // If the upgrade changes an old field, today's event functions say nothing about the old shape.
    if (Object.keys(data).some((field) => differs(field, late) || differs(field, early, data)))
      return undefined
    return Object.keys(actual).find(
      (field) => differs(field, late) && !differs(field, early) && !differs(field, repeated),
    )
  } catch {
    // The event functions need the new shape.
    return undefined
  }
}

function fieldsIn(state: unknown): Record<string, unknown> {
  return isPlainObject(state) ? state : {}
}
