// Finds an `upgrade` whose result depends on when an entity with events took its last snapshot.
//
// The upgrade gets the last stored state, and the later events are applied to its result. If it derives a field that the
// event functions do not keep current, that field misses those events.
import { isDeepStrictEqual } from 'node:util'
import { copyData } from '../../runtime/durable/state/copy-data.ts'
import { appliedTo, commitOf, journalSource } from '../../runtime/durable/state/replay.ts'
import { isRecord } from '../../runtime/durable/state/state-fields.ts'
import { escapeText } from '../../runtime/escape.ts'
import type { Commit, JournalEvent } from '../../runtime/contracts/commit.ts'
import type { Durability } from '../../runtime/durable/durable-context.ts'
import type { ReplayOf } from '../../runtime/durable/state/replay.ts'
import type { Problem } from './findings.ts'

export async function upgradeProblem(
  { journal, codec }: Durability,
  entity: ReplayOf,
): Promise<Problem | undefined> {
  const last: { state?: Commit['state']; events: JournalEvent[] } = { events: [] }
  await journalSource(journal, entity.id)('snapshot', (record) => {
    const { converted, state = converted, events = [] } = commitOf(codec, record)
    if (state !== undefined) Object.assign(last, { state, events: [] })
    if (record.kind === 'commit') last.events.push(...events)
  })
  const field =
    last.state && last.events.length > 0 ? outdatedField(entity, last.state, last.events) : undefined
  if (field === undefined) return undefined
  return {
    level: 'failure',
    claim: `get an outdated "${escapeText(field, 64)}", because the upgrade derives it before their latest events and no event function updates it`,
  }
}

/** Compares an upgrade before the events with an upgrade after them. */
function outdatedField(
  entity: ReplayOf,
  { data, version }: NonNullable<Commit['state']>,
  events: readonly JournalEvent[],
): string | undefined {
  const upgraded = (state: unknown): Record<string, unknown> =>
    Object(entity.definition.spec.upgrade?.(copyData(state), version))
  const afterEvents = (state: unknown): Record<string, unknown> =>
    Object(events.reduce((next, event) => appliedTo(next, entity, 0, copyData(event)), copyData(state)))
  if (!isRecord(data)) return undefined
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
