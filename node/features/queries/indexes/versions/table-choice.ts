// Decides which table a release uses for an index, and which earlier table can answer until that one is built.
// It writes nothing, so that `troupe check` can ask too.
import {
  comparedFields,
  searchField,
  tenantField,
} from '../../../../../runtime/durable/state/index-fields.ts'
import { digestOf, payloadDigest } from '../../../../../runtime/durable/keys/digest.ts'
import { entriesOf, notesOf, retiredPrefix } from '../index-catalog.ts'
import { indexSignature, initialFields, propertyDigest } from '../index-signature.ts'
import { IndexTable } from '../index-table.ts'
import { computeFields } from '../stored-states.ts'
import { findDifferences } from './row-comparison.ts'
import type { Difference } from './row-comparison.ts'
import type { ActorDefinition } from '../../../../../runtime/definitions/definition.ts'
import type { Declaration, TableNotes } from '../index-catalog.ts'
import type { IndexDatabase } from '../index-database.ts'
import type { ComputedFields, IndexStore } from '../stored-states.ts'

const sampledRows = 20
/** Rows that a start computes again before it uses a table. */
const comparedRows = 100

export interface TableChoice {
  readonly signature: string
  /** The compared fields that are known before the build. */
  readonly fields: readonly string[]
  /** Undefined if the table does not exist yet. */
  readonly own: IndexTable | undefined
  /** Another release's table that has rows, whatever its `indexVersion` is. */
  readonly other: IndexTable | undefined
  /** Undefined once the own table is built. */
  readonly previous: PreviousTable | undefined
  /** The entities whose rows have ruled out the tables with the same code, as this release computes them. */
  readonly witnesses: readonly ComputedFields[]
}

/** What a running node already knows about the tables of an index. */
export interface KnownTables {
  /** Of the table that it uses, which needs no second sample. */
  readonly signature?: string | undefined
  /** Takes `indexVersion` at its word, for a caller that compares every row itself. */
  readonly trustsVersion?: boolean
  /** By the names of the tables that it has left. */
  readonly differences?: ReadonlyMap<string, Difference>
}

/** A complete table with the same `indexVersion`, by which the app declares that the common fields keep their values. */
export interface PreviousTable {
  readonly table: IndexTable
  readonly declaration: Declaration
  /** The fields that only this release returns. These lists include `searchField`. */
  readonly added: readonly string[]
  /** The fields of the table that this release cannot keep current. */
  readonly removed: readonly string[]
}

interface Version {
  readonly signature: string
  readonly table: IndexTable
  readonly notes: TableNotes
}

export function declarationOf({ spec, belongsToTenants }: ActorDefinition): Declaration {
  const { indexVersion = null, orders: declared = [], carries = [] } = spec
  const orders = belongsToTenants ? declared.map((order) => [tenantField, ...order]) : declared
  return { indexVersion, orders, carries, hasSearch: spec.search !== undefined }
}

export async function chooseTable(
  store: IndexStore,
  definition: ActorDefinition,
  known: KnownTables = {},
): Promise<TableChoice> {
  const versions = await versionsOf(store.database, definition.name)
  const plain = signatureByProperties(definition, versions)
  const { indexVersion } = definition.spec
  const { signature, witnesses } = await signatureByRows(store, definition, plain, versions, known)
  const own = versions.find((version) => version.signature === signature)
  const others: Version[] = []
  for (const version of versions)
    if (version !== own && (await version.table.hasHeldRows())) others.push(version)
  const built = others.filter(({ notes }) => notes.builtMs !== undefined)
  const declared = built.find(
    ({ notes }) => indexVersion !== undefined && notes.declaration?.indexVersion === indexVersion,
  )
  const isRefuted =
    declared !== undefined &&
    known.trustsVersion !== true &&
    own?.notes.builtMs === undefined &&
    (await firstDifference(store, definition, declared.table, [])) !== undefined
  const previous = isRefuted ? undefined : declared
  const other = (previous ?? built[0] ?? others[0])?.table
  const choice = {
    signature,
    witnesses,
    own: own?.table,
    other,
    fields: initialFields(definition),
    previous: undefined,
  }
  if (other === undefined || own?.notes.builtMs !== undefined) return choice
  const fields = [...new Set([...choice.fields, ...(await sampleFields(store, definition, other))])]
  return {
    ...choice,
    fields,
    previous: previous && compare(previous, namesOf(fields, declarationOf(definition))),
  }
}

/** On a shared store, nodes of the previous release may still query the fields that this release would blank. */
export function canAnswerMeanwhile({ policy }: IndexDatabase, { removed }: PreviousTable): boolean {
  return !policy.servesOtherReleases || removed.length === 0
}

async function versionsOf(database: IndexDatabase, type: string): Promise<Version[]> {
  const hasNotes = await database.hasTable('query_notes')
  const versions: Version[] = []
  for (const { name, signature } of await entriesOf(database, type)) {
    if (signature.startsWith(retiredPrefix) || !(await database.hasTable(name))) continue
    const notes = hasNotes ? await notesOf(database, name) : {}
    const table = new IndexTable(database, name, notes.declaration?.orders)
    await table.loadFields()
    versions.push({ signature, table, notes })
  }
  return versions
}

/** Neither the initial state nor a sample shows a field that few entities have, so code that names other properties gets its own table. */
function signatureByProperties(definition: ActorDefinition, versions: readonly Version[]): string {
  const [plain, properties] = [indexSignature(definition), propertyDigest(definition)]
  const own = digestOf(plain + properties)
  if (versions.some(({ signature }) => signature.startsWith(own))) return own
  const related = versions.filter(({ signature }) => signature.startsWith(plain))
  const fits = related.some(({ notes }) => (notes.properties ?? properties) === properties)
  return related.length === 0 || fits ? plain : own
}

/**
 * Releases that differ only in a constant or a helper, or that keep `indexVersion`, have the same plain signature. A release takes the most current of
 * their tables whose sample it computes alike. Otherwise its signature gets a suffix, on which its nodes agree.
 */
async function signatureByRows(
  store: IndexStore,
  definition: ActorDefinition,
  plain: string,
  versions: readonly Version[],
  known: KnownTables,
): Promise<Pick<TableChoice, 'signature' | 'witnesses'>> {
  if (known.signature !== undefined) return { signature: known.signature, witnesses: [] }
  const related = versions.filter(({ signature }) => signature.startsWith(plain))
  if (related.length === 0) return { signature: plain, witnesses: [] }
  if (known.trustsVersion === true && definition.spec.indexVersion !== undefined)
    return { signature: await signatureAmong(store, definition, plain, related), witnesses: [] }
  const noted = [...new Set(related.flatMap(({ notes }) => notes.witnesses ?? []))]
  const witnesses = new Map<string, ComputedFields>()
  const fitting: Version[] = []
  for (const version of related) {
    const { signature, table } = version
    const difference =
      known.differences?.get(table.name) ?? (await firstDifference(store, definition, table, noted))
    if (difference !== undefined) witnesses.set(difference.row.id, difference.computed)
    else if (definition.spec.indexVersion === undefined) return { signature, witnesses: [] }
    else fitting.push(version)
  }
  if (fitting.length > 0)
    return { signature: await signatureAmong(store, definition, plain, fitting), witnesses: [] }
  const values = Array.from(witnesses.values(), (entity) => ('error' in entity ? entity.id : entity.fields))
  const suffix = payloadDigest([related.map(({ table }) => table.name).toSorted(), values])
  return { signature: `${plain} ${suffix}`, witnesses: [...witnesses.values()] }
}

/** With `indexVersion`, a table may have other fields than this release. @param noted entities that join the sample */
async function firstDifference(
  store: IndexStore,
  definition: ActorDefinition,
  table: IndexTable,
  noted: readonly string[],
): Promise<Difference | undefined> {
  const sample = [
    ...(await table.rowsOf(noted)).values(),
    ...(await table.comparedRowsAfter('', comparedRows)),
  ]
  const isOtherShape = definition.spec.indexVersion !== undefined
  return (await findDifferences(store, definition, table, sample, { isOtherShape }))[0]
}

/**
 * A signature covers the fields of the initial state. If `index` leaves that state out, only stored entities show that
 * a release has added a field. The signature then gets a suffix, and a release takes the smallest table that has its fields.
 */
async function signatureAmong(
  store: IndexStore,
  definition: ActorDefinition,
  plain: string,
  related: readonly Version[],
): Promise<string> {
  if (initialFields(definition).length > 0) return related[0]?.signature ?? plain
  const sampled = new Set<string>()
  for (const { table } of related)
    for (const field of await sampleFields(store, definition, table, { skipsChanged: related.length === 1 }))
      sampled.add(field)
  if (sampled.size === 0) return related[0]?.signature ?? plain
  const [smallest] = related
    .filter(({ table }) => sampled.isSubsetOf(table.fields))
    .toSorted((a, b) => a.table.fields.size - b.table.fields.size)
  return smallest?.signature ?? `${plain} ${digestOf(JSON.stringify([...sampled].toSorted()))}`
}

/**
 * The fields that this release computes for some of a table's entities, including an entity for each of the table's fields.
 * @param skipsChanged leaves out entities that are newer than their rows, for which any release may have further fields
 */
async function sampleFields(
  store: IndexStore,
  definition: ActorDefinition,
  table: IndexTable,
  { skipsChanged = false } = {},
): Promise<string[]> {
  const rows = await table.someRows(sampledRows)
  for (const field of table.fields.keys()) rows.push(...(await table.someRows(1, field)))
  const seqs = new Map(rows.map(({ id, seq }) => [id, seq]))
  return (await computeFields(store, definition, [...seqs.keys()])).flatMap((entity) =>
    'error' in entity || (skipsChanged && entity.seq !== seqs.get(entity.id))
      ? []
      : comparedFields(definition, entity.fields),
  )
}

function compare({ table, notes }: Version, names: Set<string>): PreviousTable | undefined {
  const { declaration, lostFields } = notes
  if (declaration === undefined) return undefined
  const stored = namesOf(table.fields.keys(), declaration)
  const common = stored.difference(new Set(lostFields)).intersection(names)
  return { table, declaration, added: [...names.difference(common)], removed: [...stored.difference(common)] }
}

function namesOf(compared: Iterable<string>, { carries, hasSearch }: Declaration): Set<string> {
  return new Set([...compared, ...carries, ...(hasSearch ? [searchField] : [])])
}
