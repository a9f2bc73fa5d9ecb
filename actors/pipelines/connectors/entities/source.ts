// Turns the output of `export --since` into captured changes, with a column for each field of the state.
//
// A field whose values are of several kinds is JSON. When a field changes its kind, every entity is read again, so the
// table never depends on which states a run has happened to see.
import { Fault } from 'troupe'
import { asCaptured, changeColumn, nameList } from '../../data/columns.ts'
import { isRecord } from '../../data/json.ts'
import { JsonText, RecordWriter } from '../../data/records.ts'
import type { Client } from 'troupe/client'
import type { Spool } from '../../data/spool.ts'
import { kindOfType } from '../../data/field-history.ts'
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
  /** Of the values since every entity was last read. */
  readonly kinds: readonly (readonly [field: string, kind: Kind])[]
}

type Kind = 'text' | 'number' | 'boolean' | 'date' | 'json'

interface Changes {
  /** Each row is the JSON of a key, a change and the selected fields. */
  readonly spool: Spool
  readonly kinds: Map<string, Kind>
  since: string
  isSnapshot: boolean
}

type Change = { reset: true } | { position: string } | { key: string; state?: unknown; deleted?: true }

export async function readStates(
  client: Client,
  options: StateOptions,
  context: ReadContext,
): Promise<ReadResult> {
  const { type, fields } = options
  const { workspace, typing, drift, allowsRepeats = false } = context
  const selection = JSON.stringify([type, fields, typing.types, drift === 'keep'])
  const position = context.position as Position | undefined
  const last = position?.selection === selection ? position : undefined
  const isDeclared = (name: string): boolean => (typing.types?.[name] ?? typing.types?.['*']) !== undefined
  const first = await fetchChanges(client, options, last, context)
  const known = new Map(last?.kinds)
  const isRetyped = [...first.kinds].some(
    ([name, kind]) => (known.get(name) ?? kind) !== kind && !isDeclared(name),
  )
  const { spool, kinds, since, isSnapshot } =
    isRetyped && allowsRepeats && !first.isSnapshot
      ? await fetchChanges(client, options, undefined, context)
      : first

  const writer = new RecordWriter(workspace)
  writer.declare([keyColumn, changeColumn, ...(fields ?? [])])
  const isJson = (name: string): boolean =>
    isDeclared(name) ? /^json$/i.test(typing.types?.[name] ?? '') : kinds.get(name) === 'json'
  for await (const chunk of workspace.stream(`FROM ${spool.relation(1)}`)) {
    for (const [text] of chunk) {
      const [key, change, entries = []] = JSON.parse(text ?? '') as [
        string | null,
        string,
        [string, unknown][]?,
      ]
      const cells = entries.map(
        ([name, value]) => [name, isJson(name) ? jsonCellOf(value) : cellOf(value)] as const,
      )
      writer.add({ ...Object.fromEntries(cells), [keyColumn]: key, [changeColumn]: change })
    }
  }
  const names = typing.fieldNames?.assign([...kinds.keys()]) ?? [...kinds.keys()]
  const kindsOfColumns = new Map(Array.from(kinds, ([, kind], index) => [names[index] ?? '', kind]))
  // A state has dates of its own, so a string stays text even if it looks like a date.
  const texts = [...kindsOfColumns.keys()].filter((name) => kindsOfColumns.get(name) === 'text')
  const table = await writer.finish({ ...typing, textColumns: [keyColumn, changeColumn, ...texts] })
  const columns = Array.from(table.columns, (column) => {
    if (column.name === keyColumn) return { ...column, isKey: true }
    if (column.name === changeColumn) return { ...column, isIncrement: !isSnapshot }
    return kindsOfColumns.has(column.name)
      ? { ...column, inferred: { kind: kindOfType(column.type) } }
      : column
  })
  return {
    table: asCaptured({ ...table, columns }, `entities ${type}`),
    position: { since, selection, kinds: [...kinds] },
  }
}

async function fetchChanges(
  client: Client,
  { type, fields }: StateOptions,
  last: Position | undefined,
  { workspace, limit = Infinity }: ReadContext,
): Promise<Changes> {
  const changes: Changes = {
    spool: workspace.spool(),
    kinds: new Map(last?.kinds),
    since: last?.since ?? 'start',
    isSnapshot: false,
  }
  const { spool, kinds, since } = changes
  const add = (...row: unknown[]): void => spool.add([JSON.stringify(row)])
  const unseen = new Set(since === 'start' ? fields : [])
  const stream = client.stream('export', { type, since }, { signal: workspace.signal })
  for await (const change of stream as AsyncIterable<Change>) {
    if ('position' in change) changes.since = change.position
    else if ('reset' in change) {
      workspace.log(`Reading every entity of "${type}"`)
      changes.isSnapshot = true
      kinds.clear()
      add(null, 'truncate')
    } else if (change.deleted) add(change.key, 'delete')
    else {
      const entries = fieldsOf(change.state).filter(([name]) => fields?.includes(name) ?? true)
      for (const [name, value] of entries) {
        unseen.delete(name)
        addKind(kinds, name, value)
        if (name === keyColumn || name === changeColumn)
          throw new Fault(
            'value-invalid',
            `A state of "${type}" has a field with the reserved name ${name}`,
            {
              hint: 'List the other fields under fields.',
            },
          )
      }
      add(change.key, 'upsert', entries)
    }
    if (spool.rows > limit) break
  }
  if (unseen.size > 0 && spool.rows > 1)
    workspace.warn(`No state of "${type}" has ${nameList([...unseen])}; check the spelling under fields`)
  return changes
}

function addKind(kinds: Map<string, Kind>, name: string, value: unknown): void {
  const cell = cellOf(value)
  if (cell === null) return
  let kind: Kind = 'json'
  if (typeof cell === 'string') kind = typeof value === 'string' ? 'text' : 'date'
  else if (typeof cell === 'boolean') kind = 'boolean'
  else if (typeof cell !== 'object') kind = 'number'
  kinds.set(name, (kinds.get(name) ?? kind) === kind ? kind : 'json')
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
