// Reads the committed states of entities for an index, without activating them.
import { journalSource, rebuildState } from '../../../../runtime/durable/state/replay.ts'
import { indexFieldsOf, withTenantField } from '../../../../runtime/durable/state/index-fields.ts'
import { decodeKey } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../../runtime/faults/declaration.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { atAnotherTime } from '../../../platform/clock-use.ts'
import { copyData } from '../../../../runtime/base/copy-data.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Durability } from '../../../../runtime/durable/durable-context.ts'
import type { RecordSource, Replay } from '../../../../runtime/durable/state/replay.ts'
import type { IndexDatabase } from './index-database.ts'

export const replayedAtOnce = 256
const readAttempts = 3

/** Says nothing about the app's code, unlike other errors that are no `Fault`. */
export class UnreplicatedError extends Error {}

export interface IndexStore {
  readonly database: IndexDatabase
  readonly durability: Durability
}

/** `fields` is null if the entity is not in the index, and `seq` is 0 if it has no records. */
export type ComputedFields =
  | {
      readonly id: string
      readonly seq: number
      readonly fields: IndexFields | null
      readonly mayVary?: boolean
    }
  | { readonly id: string; readonly error: unknown }

/**
 * What `index` returns for each of the entities now, in the order of `ids`.
 * @param areNeighbours few other paths lie between them, so that one listing finds their heads
 * @param findsVariable sets `mayVary` if `index` reads the clock, or a conversion of the state is not stored yet
 * @throws {Fault} those of the storage
 */
export async function computeFields(
  store: IndexStore,
  definition: ActorDefinition,
  ids: readonly string[],
  { areNeighbours = false, findsVariable = false } = {},
): Promise<ComputedFields[]> {
  const computed: ComputedFields[] = []
  for (let from = 0; from < ids.length; from += replayedAtOnce) {
    const some = ids.slice(from, from + replayedAtOnce)
    const sourceOf = await sourcesOf(store, some, areNeighbours)
    const reads = some.map(async (id): Promise<ComputedFields> => {
      try {
        const { seq, hasData, state, conversion } = await settledState(
          store.durability,
          definition,
          id,
          sourceOf(id),
        )
        const isConverted = conversion !== 'none' && definition.spec.indexVersion !== undefined
        const mayVary = findsVariable && hasData && (isConverted || readsClock(definition, state))
        const fields = hasData ? withTenantField(definition, id, indexFieldsOf(definition, state)) : null
        return { id, seq, fields, mayVary }
      } catch (error) {
        if (Fault.is(error) && hasTrait(error, 'storage')) throw error
        return { id, error }
      }
    })
    computed.push(...(await Promise.all(reads)))
  }
  return computed
}

function readsClock(definition: ActorDefinition, state: unknown): boolean {
  return atAnotherTime(() => indexFieldsOf(definition, copyData(state))).hasReadClock
}

/** @throws what the replay throws */
export async function storedState(
  { durability }: IndexStore,
  definition: ActorDefinition,
  id: string,
): Promise<unknown> {
  return (await settledState(durability, definition, id, journalSource(durability.journal, id))).state
}

export function indexingProblem(id: string, error: unknown): string {
  return `"${id}" cannot be indexed: ${describeThrown(error).message}`.toWellFormed().replaceAll('\0', '')
}

/** Undefined for a descendant or a stream of keys. */
export function keyOf({ name }: ActorDefinition, id: string): string | undefined {
  return id.startsWith(`${name}/`) ? decodeKey(id.slice(name.length + 1)) : undefined
}

async function sourcesOf(
  { database, durability: { journal } }: IndexStore,
  ids: readonly string[],
  areNeighbours: boolean,
): Promise<(id: string) => RecordSource> {
  const current = await database.currentRecords?.(ids)
  const listed = areNeighbours && current === undefined ? await journal.heads(ids[0], ids.length) : []
  const heads = new Map(listed.map((head) => [head.id, head]))
  return (id) => async (from, take) => {
    const records = from === 'snapshot' ? current?.get(id) : undefined
    if (records === undefined) await journalSource(journal, id, heads.get(id))(from, take)
    else for (const record of records) take(record)
  }
}

async function settledState(
  { journal, codec }: Durability,
  definition: ActorDefinition,
  id: string,
  source: RecordSource,
): Promise<Replay> {
  const actor = { definition, id, fresh: () => definition.spec.state?.(keyOf(definition, id)) }
  for (let attempt = 0; attempt < readAttempts; attempt++) {
    const replay = await rebuildState(actor, codec, attempt === 0 ? source : journalSource(journal, id))
    // A record can be read before the mirrors have it, and is lost if they never do.
    if ((await journal.settled?.([id])) !== false) return replay
  }
  throw new UnreplicatedError('its last records are not replicated')
}
