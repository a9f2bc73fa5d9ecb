// Selects the rows that a source with a cursor has not delivered yet.
//
// No order of values proves that a row was delivered: transactions commit late, rows are backdated, and one value may
// be far too high. A count does not either, because a delete or an update hides a late row. So every delivered row is
// remembered, and each run compares the keys and cursor values of the whole source with them. The cursor only decides
// from where whole rows are fetched. Without that check, just a window below the highest value is remembered.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import { cursorText, withTimeCursor } from '../connectors/http/cursor-value.ts'
import { familyOf, nameList, quoteName, quoteText, requireColumn, scan, toText } from '../data/columns.ts'
import { hashOf, loadEntries, saveEntries } from './delivered-rows.ts'
import type { ConnectorContext, Cursor, ReadContext, ReadResult } from '../connectors/connector.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Entries } from './delivered-rows.ts'

/** Seconds below the highest value of a time cursor from which whole rows are read again. */
const lookBackSecondsDefault = 3600
/** Units below the highest value of a number cursor from which whole rows are read again. */
const lookBackUnitsDefault = 10_000
/** Rows with the highest values that an unchecked number cursor reads again, so that a few outliers do not stop it. */
const lookBackRowsMin = 100

export interface CursorOptions {
  readonly cursor: string
  readonly cursorInclusive?: boolean
  readonly cursorLookBack?: number
  readonly cursorKey?: readonly string[]
  readonly cursorCheck?: boolean
  readonly cursorParam?: string
  readonly cursorFilter?: string
}

export interface CursorState {
  /** The start of the window. */
  readonly cursor?: Cursor | undefined
  /** Without it, all rows up to and including the cursor count as delivered. */
  readonly seen?: SeenRows | undefined
}

interface SeenRows extends Entries {
  /** The columns of an entry's `content`. */
  readonly columns: readonly string[]
  /** The columns of its `id`, which tell a late row from a changed one. The second format has none. */
  readonly identity?: readonly string[]
  /** The highest value that was delivered. */
  readonly highest?: Cursor | undefined
  /** Every delivered row has an entry. Otherwise the rows below the window count as delivered. */
  readonly isComplete?: boolean
  /** Some rows have the same `id`, so only their other columns show that one has replaced another. */
  readonly hasTies?: boolean
}

interface CursorContext extends ConnectorContext {
  /** The folder for stored entries. A preview has none. */
  readonly folder: string | undefined
  /** The query was edited, so the columns of delivered rows may differ now. */
  readonly isEdited: boolean
  /** Every sink keeps the last row of each key, so a row that may have changed can be delivered again. */
  readonly isUpserted: boolean
  /** The columns of the last run. */
  readonly previous: readonly Column[]
}

/** If only some rows were fetched, `index` has the key and cursor of all rows, and `ids` their hashes. */
export type Fetched = ReadResult & { readonly index?: Table; readonly ids?: Table }

/** An API that filters by the cursor can be checked only by listing everything, which `cursorParam` is set to avoid. */
const isChecked = ({ cursorCheck, cursorParam }: CursorOptions): boolean =>
  cursorCheck ?? cursorParam === undefined

function hashedColumns(
  all: readonly Column[],
  { cursor, cursorKey }: CursorOptions,
  { isUpserted }: CursorContext,
  idField?: string,
): { columns: string[]; identity: string[] } {
  const key =
    cursorKey ?? all.filter(({ isKey, name }) => isKey === true || name === idField).map(({ name }) => name)
  const identity = [...new Set([...key, cursor])]
  return { identity, columns: cursorKey === undefined || isUpserted ? all.map(({ name }) => name) : identity }
}

const hashesLike = (seen: SeenRows, hashed: ReturnType<typeof hashedColumns>): boolean =>
  seen.version !== undefined &&
  isDeepStrictEqual([seen.columns, seen.identity], [hashed.columns, hashed.identity])

/** Fetches at least the rows that may be new. */
export async function fetchCandidates(
  read: (part: Pick<ReadContext, 'cursor' | 'columns'>) => Promise<ReadResult>,
  options: CursorOptions,
  { cursor, seen }: CursorState,
  context: CursorContext,
): Promise<Fetched> {
  if (!isChecked(options) || context.folder === undefined) return read({ cursor })
  const hashed = hashedColumns(context.previous, options, context)
  // A new row may have the time that another one had, which only its other columns show.
  const hasKey = options.cursorKey !== undefined || context.previous.some(({ isKey }) => isKey === true)
  if (
    cursor === undefined ||
    familyOf(cursor.column.type) === 'text' ||
    (!hasKey && isDated(cursor.column)) ||
    context.isEdited ||
    seen?.isComplete !== true ||
    seen.hasTies === true ||
    !hashesLike(seen, hashed)
  )
    return read({})
  const first = await read({ columns: hashed.identity })
  if (first.isProjected !== true) return first
  const index = first.table
  const column = index.columns.find(({ name }) => name === options.cursor)
  if (column?.type !== cursor.column.type || index.columns.length < hashed.identity.length) return read({})

  const name = quoteName(column.name)
  const ids = await context.workspace.table(
    `SELECT ${hashOf(index, hashed.identity, 2)} AS id, ${name} AS value FROM ${scan(index)}`,
  )
  // Each id has at most one entry, so a second row with it is new too.
  const lowestNew = `SELECT min(value) FROM (SELECT id, min(value) AS value, count(*) AS size FROM ${scan(ids)} GROUP BY id)
    LEFT JOIN (SELECT id, true AS is_known FROM ${await loadEntries(seen, context)}) USING (id)
    WHERE size > 1 OR is_known IS NULL`
  const start = `least(${boundOf(cursor)}, (${lowestNew}), (SELECT ${windowStart(column, options)} FROM ${scan(index)}))`
  // Starting one value earlier keeps a source that rounds the bound from skipping the first row.
  const from = await valueOf(index, column, `max(${name}) FILTER (${name} < ${start})`, context)
  return from === undefined ? read({}) : { ...(await read({ cursor: from })), index, ids }
}

export async function applyCursor(
  { table: fetched, index, ids, shift, startedMs }: Fetched,
  options: CursorOptions,
  last: CursorState,
  context: CursorContext,
): Promise<{ table: Table; state: CursorState }> {
  const { workspace } = context
  // `all` decides which rows are new, and `fetched` has the values that are delivered.
  const all =
    options.cursorFilter === undefined ? fetched : await withTimeCursor(workspace, fetched, options.cursor)
  const column = requireColumn(all.columns, options.cursor)
  for (const name of options.cursorKey ?? []) requireColumn(all.columns, name)
  const { seen } = last
  const known = await loadEntries(seen ?? { hashes: [] }, context)
  if (all.rows === 0) {
    if (seen?.isComplete !== true || index !== undefined || !isChecked(options))
      return { table: all, state: last }
    const departed = `SELECT content, NULL::UBIGINT AS id, value FROM ${known}`
    const entries = await saveEntries(departed, seen, context.folder, context)
    return { table: all, state: { ...last, seen: { ...seen, ...entries } } }
  }
  checkCursor(column, last, context)

  // The hashed columns can change only when all rows are at hand.
  // A shifted reading lacks rows, so the next run cannot tell them from changed ones by counting those of each value.
  const wanted = hashedColumns(all.columns, options, context, shift?.idField)
  const hashed =
    index === undefined
      ? wanted
      : { columns: [...(seen?.columns ?? [])], identity: [...(seen?.identity ?? [])] }
  const hashRows = (
    { columns, identity = [] }: Pick<SeenRows, 'columns' | 'identity'>,
    version: Entries['version'],
  ) =>
    workspace.table(`SELECT file_row_number AS position, ${hashOf(all, columns, version)} AS content,
      ${hashOf(all, identity, version)} AS id, ${quoteName(column.name)} AS value FROM ${scan(all)}`)
  const present = await hashRows(hashed, 2)
  const isAlike = seen !== undefined && hashesLike(seen, hashed)
  const compared = seen === undefined || isAlike ? present : await hashRows(seen, seen.version)
  const { table, changed } = await newRows({ all: fetched, hashes: compared, known }, options, last, context)

  const isComplete = isChecked(options)
  const whole = index ?? all
  const start = await valueOf(whole, column, windowStart(column, options, startedMs), context)
  // Without the check, the rows before the window are forgotten, so it never moves back.
  // After a shift it stays, and the next run finds the skipped rows among the remembered ones.
  const mayHaveSkipped = shift !== undefined && shift.isConfirmed !== true
  const cursor = isComplete ? start : await later(mayHaveSkipped ? undefined : start, last.cursor, context)
  // A stored cursor that cannot be sent would block every later run, even after its type is declared.
  if (!isComplete && start !== undefined) cursorText(start, options.cursorFilter)
  const highest = await later(
    await valueOf(all, column, `max(${quoteName(column.name)})`, context),
    seen?.highest,
    context,
  )
  const isUnchanged =
    table.rows + changed === 0 &&
    isAlike &&
    !context.isEdited &&
    seen.isComplete === isComplete &&
    (!isComplete || Number(await workspace.value(`SELECT count(id) FROM ${known}`)) === whole.rows)
  if (isUnchanged) return { table, state: { cursor, seen } }

  const isKept =
    cursor === undefined ? 'true' : `coalesce(TRY_CAST(value AS ${column.type}) >= ${boundOf(cursor)}, true)`
  const text = isComplete ? 'NULL::VARCHAR' : toText({ name: 'value', type: column.type })
  const unfetched = ids === undefined ? 'false' : `id IN (SELECT id FROM ${scan(ids)})`
  // An outdated version has left the source, and must not hide a skipped row with the same cursor value.
  const isOutdated = `position IN (SELECT unnest([${shift?.outdatedRows.join(', ') ?? ''}]::BIGINT[]))`
  const presentId = shift === undefined ? 'id' : `if(${isOutdated}, NULL, id)`
  // A row that has left the source keeps its content, because a later export may have it again.
  const select = `WITH present AS (FROM ${scan(present)}),
      fewer AS (SELECT id FROM (SELECT id, count(*) AS known_size FROM ${known} SEMI JOIN present USING (id) GROUP BY id)
        JOIN (SELECT id, count(*) AS size FROM present GROUP BY id) USING (id) WHERE size < known_size),
      absent AS (FROM ${known} AS entry WHERE NOT EXISTS (FROM present WHERE present.id = entry.id))
    FROM (SELECT content, ${presentId} AS id, ${text} AS value FROM present
      UNION ALL SELECT content, if(${unfetched}, id, NULL), value FROM absent ANTI JOIN present USING (content)
      UNION ALL SELECT content, NULL, value FROM ${known} SEMI JOIN fewer USING (id) ANTI JOIN present USING (content))
    WHERE ${isComplete ? 'true' : `${isKept} AND (value IS NOT NULL OR id IS NOT NULL)`}`
  const hasTies =
    (await workspace.value(`SELECT count(DISTINCT id) < count(*) FROM ${scan(present)}`)) === 'true'
  const entries = await saveEntries(select, seen, context.folder, context)
  return {
    table,
    state: { cursor, seen: { ...hashed, ...entries, highest, isComplete, hasTies } },
  }
}

function checkCursor(column: Column, { cursor, seen }: CursorState, { workspace }: CursorContext): void {
  if (cursor === undefined) return
  if (familyOf(cursor.column.type) !== familyOf(column.type)) {
    const change = `the cursor ${quoteName(column.name)} changed from ${cursor.column.type} to ${column.type}`
    throw new Fault('schema-drifted', `The columns have changed since the last run: ${change}`, {
      hint: 'Correct the source, or declare the type of the cursor under types.',
    })
  }
  // Earlier versions let a row that is dated in the future advance the cursor.
  if (seen?.isComplete !== true && isDated(column) && Date.parse(cursor.value) > Date.now() + 86_400_000)
    workspace.warn(
      `The cursor is at ${cursor.value}, in the future, so earlier rows are not delivered; "pipeline reset" reads all rows again`,
    )
}

const isDated = ({ type }: Column): boolean => familyOf(type) === 'time'
const boundOf = ({ value, column }: Cursor): string => `${quoteText(value)}::${column.type}`
const isBelow = (cursor: Cursor | undefined): string =>
  cursor === undefined ? 'false' : `coalesce(value < ${boundOf(cursor)}, false)`

/** `hashes` has the position, content, id and value of each row. */
async function newRows(
  { all, hashes, known }: { all: Table; hashes: Table; known: string },
  { cursor: name, cursorInclusive = false, cursorLookBack }: CursorOptions,
  { cursor, seen }: CursorState,
  { workspace, isEdited, isUpserted, previous }: CursorContext,
): Promise<{ table: Table; changed: number }> {
  // Of two versions of a row, the later one must be written last.
  const order = `ORDER BY ${isUpserted ? `${quoteName(name)} NULLS FIRST, ` : ''}file_row_number`
  if (cursor === undefined && seen === undefined)
    return { table: isUpserted ? await workspace.table(`FROM ${scan(all)} ${order}`) : all, changed: 0 }
  const { identity = [], highest } = seen ?? {}
  // From here on, a row that has changed is new again, because an update may leave the cursor as it is.
  const recent = cursorLookBack === undefined ? (highest ?? cursor) : cursor
  const key = all.columns.filter(({ isKey }) => isKey === true)
  const isUnique = key.length === 1 && key[0]?.name === name && cursorLookBack === undefined
  const canCompare =
    seen !== undefined && identity.every((each) => all.columns.some((other) => other.name === each))
  const bound = highest ?? cursor
  let verdict = `if(${bound === undefined ? 'true' : `value > ${boundOf(bound)}`}, 'new', 'same')`
  // The hash of an unchanged row differs once one of its columns is gone or has another type.
  const isReshaped = (seen?.columns ?? []).some((each) => {
    const [before, now] = [previous, all.columns].map((columns) => columns.find((one) => one.name === each))
    return now === undefined || familyOf(now.type) !== familyOf((before ?? now).type)
  })
  const keepsChanged = isEdited || isUnique || isReshaped ? 'true' : isBelow(recent)
  // A version that has left the source and returns must replace the one that came in between.
  const delivered = isUpserted && seen?.version !== undefined ? `(FROM ${known} WHERE id IS NOT NULL)` : known
  if (canCompare)
    verdict = `CASE WHEN occurrence <= times OR ${seen.isComplete === true && !isEdited ? 'false' : isBelow(cursor)} THEN 'same'
      WHEN size <= known_size AND ${isUpserted && !isEdited ? 'false' : keepsChanged} THEN 'changed' ELSE 'new' END`
  // Equal rows are counted, so that a second one is delivered. Without aliases, DuckDB takes two files for one table.
  const verdicts = await workspace.table(`FROM (
    SELECT position, if(${cursorInclusive ? `NOT ${isBelow(recent)}` : 'false'}, 'new', ${verdict}) AS verdict
    FROM (SELECT *, row_number() OVER (PARTITION BY content ORDER BY position) AS occurrence,
      count(*) OVER (PARTITION BY id) AS size FROM ${scan(hashes)})
    LEFT JOIN (SELECT content, count(*) AS times FROM ${delivered} AS entry SEMI JOIN ${scan(hashes)} AS fetched USING (content) GROUP BY 1) USING (content)
    LEFT JOIN (SELECT id, count(*) AS known_size FROM ${known} AS entry SEMI JOIN ${scan(hashes)} AS fetched USING (id) GROUP BY 1) USING (id))
    WHERE verdict <> 'same'`)
  const table = await workspace.table(`FROM ${scan(all)}
    WHERE file_row_number IN (SELECT position FROM ${scan(verdicts)} WHERE verdict = 'new') ${order}`)
  const changed = verdicts.rows - table.rows
  if (changed > 0 && !isEdited && !isReshaped)
    workspace.warn(
      `${changed} ${changed === 1 ? 'row differs' : 'rows differ'} from what was delivered with the same ${nameList(identity)}, and ${changed === 1 ? 'is' : 'are'} not delivered again. If they are new rows, set cursorKey to the columns that identify a row; to follow updates, use a cursor that they advance`,
    )
  return { table, changed }
}

/** An aggregate, which is null if there is no window yet. */
function windowStart(column: Column, options: CursorOptions, startedMs = Date.now()): string {
  const { cursorLookBack } = options
  const name = quoteName(column.name)
  const family = familyOf(column.type)
  if (family !== 'time' && family !== 'number') {
    if ((cursorLookBack ?? 0) === 0) return `max(${name})`
    throw new Fault(
      'option-invalid',
      `cursorLookBack needs a number or time, but ${name} is ${column.type}`,
      { hint: 'Declare the type of the cursor under types.' },
    )
  }
  // A row that is dated after the start of the reading says nothing about the rows that are still to come.
  const highest = isDated(column)
    ? `max(${name}) FILTER (${name} <= '${new Date(startedMs).toISOString()}'::${column.type})`
    : `max(${name})`
  const distance =
    family === 'time'
      ? `to_seconds(${cursorLookBack ?? lookBackSecondsDefault})`
      : `least(${cursorLookBack ?? lookBackUnitsDefault}, greatest(max(${name}), 0))`
  const start = cursorLookBack === 0 ? highest : `(${highest} - ${distance})::${column.type}`
  return isChecked(options) || family === 'time'
    ? start
    : `least(${start}, max(${name}, ${lookBackRowsMin})[-1])`
}

async function valueOf(
  table: Table,
  { name, type }: Column,
  aggregate: string,
  { workspace }: CursorContext,
): Promise<Cursor | undefined> {
  const value = await workspace.value(
    `SELECT ${toText({ name, type })} FROM (SELECT ${aggregate} AS ${quoteName(name)} FROM ${scan(table)})`,
  )
  return value === null ? undefined : { column: { name, type }, value }
}

async function later(
  now: Cursor | undefined,
  last: Cursor | undefined,
  { workspace }: CursorContext,
): Promise<Cursor | undefined> {
  if (now === undefined || last === undefined) return now ?? last
  return (await workspace.value(`SELECT ${boundOf(now)} > ${boundOf(last)}`)) === 'true' ? now : last
}
