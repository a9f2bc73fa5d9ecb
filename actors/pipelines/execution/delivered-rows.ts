// Remembers the rows that a source with a cursor has delivered, as two 64-bit hashes for each.
import { randomUUID } from 'node:crypto'
import {
  familyOf,
  instantType,
  isInteger,
  quoteName,
  quoteText,
  toText,
  withoutTrailingZeros,
} from '../data/columns.ts'
import type { ConnectorContext } from '../connectors/connector.ts'
import type { Table } from '../data/columns.ts'

/** Entries that a checkpoint holds itself. More are kept in the artifact store. */
const inlineEntriesMax = 100

export interface Entries {
  /** Without it, an entry is one text: 20 hex digits for `content`, then optionally 20 for `id` and the `value`. */
  readonly version?: 2
  /** The entries as `content id value`, or the key of a stored table of them. */
  readonly hashes: readonly string[] | string
}

/** Does not change when a column gets more decimal places, times of day or a time zone. A missing column is null. */
export function hashOf(table: Table, names: readonly string[], version: Entries['version']): string {
  const values = names.map((name) => {
    const column = table.columns.find((each) => each.name === name)
    if (column === undefined) return 'NULL'
    const { type } = column
    const text =
      type === instantType && version !== undefined
        ? `${quoteName(name)}::TIMESTAMP::VARCHAR`
        : toText({ name, type })
    if (familyOf(type) === 'number' && !isInteger(type)) return withoutTrailingZeros(text)
    return familyOf(type) === 'time' ? `replace(${text}, ' 00:00:00', '')` : text
  })
  return fromHex(`md5(to_json([${values.join(', ')}]::VARCHAR[])::VARCHAR)`)
}

const part = (group: number): string =>
  `nullif(regexp_extract(hash, '(?s)^(\\d+) (\\d*) (.*)', ${group}), '')`
const fromHex = (digits: string): string => `('0x' || nullif(left(${digits}, 16), ''))::UBIGINT`

/**
 * A relation of `content`, the hash of the row; `id`, the hash of its key and cursor, which is null once the row has
 * left the source; and `value`, the cursor as text, if the entry is forgotten when the window has passed it.
 */
export async function loadEntries(
  { version, hashes }: Entries,
  { workspace, store }: ConnectorContext,
): Promise<string> {
  const stored =
    typeof hashes === 'string'
      ? `read_parquet(${quoteText(await store.get(hashes, workspace))}, hive_partitioning = false)`
      : `(SELECT unnest([${hashes.map(quoteText).join(', ')}]::VARCHAR[]) AS hash)`
  if (version === undefined)
    return `(SELECT ${fromHex('hash')} AS content, ${fromHex('hash[21:]')} AS id, nullif(hash[41:], '') AS value FROM ${stored})`
  if (typeof hashes === 'string') return stored
  return `(SELECT ${part(1)}::UBIGINT AS content, ${part(2)}::UBIGINT AS id, ${part(3)} AS value FROM ${stored})`
}

/** @param folder a preview has none, and stores nothing */
export async function saveEntries(
  select: string,
  last: Entries | undefined,
  folder: string | undefined,
  { workspace, store }: ConnectorContext,
): Promise<Entries> {
  const table = await workspace.table(select)
  if (table.rows <= inlineEntriesMax || folder === undefined) {
    const rows = (await Array.fromAsync(workspace.textRows(table, inlineEntriesMax))).flat()
    return { version: 2, hashes: rows.map((row) => row.join(' ')) }
  }
  // Keys count up, and only those before the committed one are certain to be unused.
  const committed = typeof last?.hashes === 'string' ? last.hashes : ''
  const keys = await store.list(folder)
  for (const key of keys) if (key < committed) await store.remove(key)
  const sequence = Number(keys.at(-1)?.slice(folder.length + 1, folder.length + 13) ?? 0) + 1
  const key = `${folder}/${String(sequence).padStart(12, '0')}-${randomUUID()}.parquet`
  await store.put(key, table.file)
  return { version: 2, hashes: key }
}
