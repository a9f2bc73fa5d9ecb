// Merges a table's row into its node. The node records the row that each table last gave it, and an import applies
// only the cells that have changed since. A changed cell replaces an imported value, and conflicts with an edit.
import { mergeStates } from '../store/conflicts.ts'
import { copyState, emptyState, getField, replaceContent, setField } from '../store/node-state.ts'
import { exportColumns } from './csv.ts'
import { rowRecordPrefix, stateOf } from './source-file.ts'
import type { Edge, PutOperation } from '../model.ts'
import type { NodeState } from '../store/node-state.ts'
import type { Reimport } from './reimport.ts'
import type { TableFiles } from './table-files.ts'

export interface Table {
  readonly key: string
  readonly columns: ReadonlySet<string>
}

export interface RowRecord {
  readonly put: PutOperation
  /** Set if the node stands for an edge. */
  readonly ends?: Omit<Edge, 'properties'> | undefined
}

/** The JSON of a node's content by field, with its text as the field `text`. */
type Cells = Map<string, string>

export const rowRecordOf = (state: NodeState, table: string): RowRecord | undefined =>
  (getField(state, rowRecordPrefix + table) as RowRecord | null) ?? undefined

export class NodeRows {
  readonly #reimport: Reimport
  readonly #files: TableFiles
  /** The tables that this import has given nodes from. */
  readonly #tables = new Set<string>()

  constructor(reimport: Reimport, files: TableFiles) {
    this.#reimport = reimport
    this.#files = files
  }

  /** Returns a field whose value came from another table and was replaced. Throws if that table is in this import. */
  merge(state: NodeState, table: Table, row: RowRecord): string | undefined {
    this.#tables.add(table.key)
    const [field, json] = [rowRecordPrefix + table.key, JSON.stringify(row)]
    if (state.fields.get(field) === json) return undefined
    const isImported = state.fields.keys().some((key) => /^(import:|source$)/.test(key))
    let replaced: string | undefined
    if (state.exists || isImported) replaced = this.#applyChanges(state, table, row)
    else replaceContent(state, { ...stateOf(row), id: state.id })
    state.fields.set(field, json)
    return replaced
  }

  #applyChanges(state: NodeState, table: Table, row: RowRecord): string | undefined {
    const [given, current, own] = [cellsOfRow(row), cellsOf(state), rowRecordOf(state, table.key)]
    const last = own === undefined ? this.#assumedRow(state, table) : cellsOfRow(own)
    const others = this.#otherRows(state, table)
    const earlier = [...others.values(), ...this.#reimport.importedStates(state).map(cellsOf)]
    const [base, changed] = [emptyState(state.id), emptyState(state.id)]
    let replaced: string | undefined
    let isChanged = own !== undefined && JSON.stringify(own.ends) !== JSON.stringify(row.ends)
    for (const key of new Set([...given.keys(), ...last.keys()])) {
      const [cell, before, stored] = [given.get(key), last.get(key), current.get(key)]
      if (
        cell === before ||
        (cell === undefined && !canRemove(row.put, key) && !(own && hasOwnColumn(table, key)))
      )
        continue
      const imported = [last, ...earlier].flatMap((cells) => cells.get(key) ?? [])
      // A table without a record may have been moved, so it is compared with what any table gave.
      const compared = own === undefined && before === undefined ? imported : [before ?? []].flat()
      const isNews = !compared.some((each) => isSameCell(each, cell))
      const isEdited = stored === undefined ? compared.length > 0 : !imported.includes(stored)
      isChanged ||= isNews
      if (isEdited ? !isNews : cell === undefined && stored !== before) continue
      const value = cell ?? (isEdited ? undefined : this.#remainingCell(key, stored, others))
      if (!isEdited && stored !== undefined && stored !== before && !isSameCell(stored, value)) {
        if (others.entries().some(([other, cells]) => this.#tables.has(other) && cells.get(key) === stored))
          throw new Error(
            `the ID "${state.id}" appears twice, and an earlier table gives another ${labelOf(key)}; change the IDs or rename the column`,
          )
        replaced = labelOf(key)
      }
      setCell(base, key, isEdited ? (before ?? imported[0]) : stored)
      setCell(changed, key, value)
    }
    // A deleted node returns only if its row has changed.
    if (state.exists || isChanged)
      Object.assign(state, mergeStates(base, changed, copyState(state)), { exists: true, file: state.file })
    return replaced
  }

  /** What the other tables give for a cell that one table has emptied. */
  #remainingCell(key: string, stored: string | undefined, others: Map<string, Cells>): string | undefined {
    const values = [...others]
      .filter(([table]) => this.#files.presenceOf(table) !== 'gone')
      .flatMap(([, cells]) => cells.get(key) ?? [])
    return values.find((value) => value === stored) ?? values[0]
  }

  /** An export and a record of release 0.4 name only the folder, so they count only for this table's columns. */
  #assumedRow(state: NodeState, { columns }: Table): Cells {
    const base = this.#reimport.folderBase(state)
    const isExport = exportColumns.every((name) => columns.has(name))
    const hasColumn = (key: string): boolean =>
      isExport || columns.has(key.startsWith('tag:') ? 'tags' : key.replace(/^property:/, ''))
    return new Map(base && [...cellsOf(base)].filter(([key]) => hasColumn(key)))
  }

  #otherRows(state: NodeState, own: Table): Map<string, Cells> {
    const tables = state.fields
      .keys()
      .filter((field) => field.startsWith(rowRecordPrefix))
      .map((field) => field.slice(rowRecordPrefix.length))
      .filter((table) => table !== own.key)
    return new Map(tables.map((table) => [table, cellsOfRow(rowRecordOf(state, table) as RowRecord)]))
  }
}

/** A row without a text, title, type or attachments does not remove the node's. */
function canRemove(put: PutOperation, key: string): boolean {
  if (key === 'text' || key === 'title' || key === 'type') return put[key] !== undefined
  return !key.startsWith('file:') || put.attachments !== undefined
}

/** An empty cell in one of these columns withdraws what the same table gave before. */
function hasOwnColumn({ columns }: Table, key: string): boolean {
  if (key === 'title') return ['title', 'name', 'label'].some((name) => columns.has(name))
  return (key === 'text' || key === 'type') && columns.has(key)
}

const cellsOfRow = (row: RowRecord): Cells => cellsOf(stateOf(row))

function cellsOf({ text, fields }: NodeState): Cells {
  const cells = new Map(fields.entries().filter(([key]) => /^(type$|title$|tag:|property:|file:)/.test(key)))
  return text === '' ? cells : cells.set('text', JSON.stringify(text))
}

function setCell(state: NodeState, key: string, json: string | undefined): void {
  if (json === undefined) return
  if (key === 'text') state.text = JSON.parse(json) as string
  else setField(state, key, JSON.parse(json))
}

const labelOf = (key: string): string => `"${key.replace(/^(property|file):/, '')}"`

/** Also true for the text and the number that one cell can give, such as "3.10" and 3.1. */
function isSameCell(a: string, b: string | undefined): boolean {
  if (a === b || b === undefined) return a === b
  const [text, number] = a.startsWith('"') ? [a, b] : [b, a]
  return /^"-?(0|[1-9]\d*)([.e].*)?"$/i.test(text) && Number(JSON.parse(text)) === Number(number)
}
