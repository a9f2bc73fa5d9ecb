// Turns the output of `export --since` into captured changes, with a column for each field of the state.
import { Fault } from 'troupe'
import { asCaptured, changeColumn, nameList } from '../../data/columns.ts'
import { isRecord } from '../../data/json.ts'
import { JsonText, RecordWriter } from '../../data/records.ts'
import type { Client } from 'troupe/client'
import type { ReadContext, ReadResult } from '../connector.ts'

const keyColumn = '_key'

export interface StateOptions {
  readonly type: string
  readonly fields?: readonly string[]
}

interface Position {
  readonly since: string
  /** Another selection needs every entity again. */
  readonly selection: string
}

type Change = { reset: true } | { position: string } | { key: string; state?: unknown; deleted?: true }

export async function readStates(
  client: Client,
  { type, fields }: StateOptions,
  { workspace, position, limit = Infinity, typing }: ReadContext,
): Promise<ReadResult> {
  const selection = JSON.stringify([type, fields, typing.types])
  const last = position as Position | undefined
  let since = last?.selection === selection ? last.since : 'start'
  const writer = new RecordWriter(workspace)
  writer.declare([keyColumn, changeColumn, ...(fields ?? [])])
  // A state has dates of its own, so a string stays text even if it looks like a date.
  const textColumns = new Set([keyColumn, changeColumn, ...(typing.textColumns ?? [])])
  // A column that has had nested values stays JSON, in which the text "12" differs from the number.
  const nested = new Set(typing.previous?.filter((each) => each.type === 'JSON').map(({ name }) => name))
  const unseen = new Set(since === 'start' ? fields : [])
  const changes = client.stream('export', { type, since }, { signal: workspace.signal })
  for await (const change of changes as AsyncIterable<Change>) {
    if ('position' in change) since = change.position
    else if ('reset' in change) {
      workspace.log(`Reading every entity of "${type}"`)
      writer.add({ [changeColumn]: 'truncate' })
    } else if (change.deleted) writer.add({ [keyColumn]: change.key, [changeColumn]: 'delete' })
    else {
      const entries = fieldsOf(change.state).filter(([name]) => fields?.includes(name) ?? true)
      for (const [name, value] of entries) {
        unseen.delete(name)
        if (typeof value === 'string') textColumns.add(name)
        if (name === keyColumn || name === changeColumn)
          throw new Fault(
            'value-invalid',
            `A state of "${type}" has a field with the reserved name ${name}`,
            {
              hint: 'List the other fields under fields.',
            },
          )
      }
      const cells = Object.fromEntries(
        entries.map(([name, value]) => [name, nested.has(name) ? jsonCellOf(value) : cellOf(value)]),
      )
      writer.add({ ...cells, [keyColumn]: change.key, [changeColumn]: 'upsert' })
    }
    if (writer.rows > limit) break
  }
  if (unseen.size > 0 && writer.rows > 1)
    workspace.warn(`No state of "${type}" has ${nameList([...unseen])}; check the spelling under fields`)
  const table = await writer.finish({ ...typing, textColumns: [...textColumns] })
  const columns = table.columns.with(0, {
    name: keyColumn,
    type: table.columns[0]?.type ?? 'VARCHAR',
    isKey: true,
  })
  return { table: asCaptured({ ...table, columns }, `entities ${type}`), position: { since, selection } }
}

/** A state that is not a record, such as a number or a map, is the one field `value`. */
function fieldsOf(state: unknown): [string, unknown][] {
  if (isRecord(state) && Array.isArray(state['$record'])) return state['$record'] as [string, unknown][]
  return isRecord(state) && !Object.keys(state)[0]?.startsWith('$')
    ? Object.entries(state)
    : [['value', state]]
}

/** Unwraps the scalars that JSON lacks. Nested values stay as `export` writes them. */
function cellOf(value: unknown): unknown {
  if (!isRecord(value)) return value
  if ('$undefined' in value) return null
  if ('$date' in value) return value['$date']
  if ('$bigint' in value) return BigInt(String(value['$bigint']))
  return '$number' in value ? Number(value['$number']) : value
}

function jsonCellOf(value: unknown): JsonText | null {
  return cellOf(value) === null ? null : new JsonText(JSON.stringify(value))
}
