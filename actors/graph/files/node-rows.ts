// Merges a table's row into its node. The node records the row that each table last gave it, and an import applies
// only the cells that have changed since. A changed cell replaces an imported value, and conflicts with an edit.
import { mergeStates } from '../store/conflicts.ts'
import { copyState, emptyState, getField, replaceContent, setField } from '../store/node-state.ts'
import { vertexType } from './edge-rows.ts'
import { successorOf, withoutEmptied } from './emptied-cells.ts'
import { cellsOf, cellsOfRow, hasColumnFor, rowRecordOf, rowRecordsOf } from './row-cells.ts'
import { rowRecordPrefix, stateOf } from './source-file.ts'
import type { PutOperation } from '../model.ts'
import type { NodeState } from '../store/node-state.ts'
import type { Reimport } from './reimport.ts'
import type { Cells, RowRecord, Table } from './row-cells.ts'
import type { TableFiles } from './table-files.ts'

/** What a row is compared with. */
interface Baseline {
  readonly record: RowRecord
  readonly last: Cells
  /** Whether `last` comes from a record of this table. */
  readonly isRecorded: boolean
  /** The rows of the other tables that still apply. */
  readonly others: Map<string, Cells>
}

/** A field whose value came from another table, and was replaced or emptied. */
interface Replacement {
  readonly kind: 'overridden'
  readonly label: string
}

export class NodeRows {
  /** The IDs whose rows contradict another table, and so may name two things. */
  readonly disputed: Set<string> = new Set()
  readonly #reimport: Reimport
  readonly #files: TableFiles
  /** The tables that this import has given nodes from. */
  readonly #tables = new Set<string>()

  constructor(reimport: Reimport, files: TableFiles) {
    this.#reimport = reimport
    this.#files = files
  }

  /** Throws if the row contradicts another table of this import. */
  merge(state: NodeState, table: Table, row: RowRecord): Replacement | undefined {
    this.#tables.add(table.key)
    const field = rowRecordPrefix + table.key
    if (this.#files.types.has(table.key) && !state.fields.has(field)) this.#checkType(state, row)
    const own = rowRecordOf(state, table.key)
    const isEmptied = own?.rules !== undefined && this.#lastCells(state, own).size < cellsOfRow(own).size
    const json = JSON.stringify(successorOf(state, own, row, isEmptied))
    if (state.fields.get(field) === json) return undefined
    const isImported = state.fields.keys().some((key) => /^(import:|source$)/.test(key))
    let replaced: Replacement | undefined
    if (state.exists || isImported)
      replaced = this.#applyChanges(state, table, this.#baseline(state, table, row))
    else replaceContent(state, { ...stateOf(row), id: state.id })
    state.fields.set(field, json)
    return replaced
  }

  /** A table with a declared type does not take over a node to which another table gave a different one. */
  #checkType(state: NodeState, { put }: RowRecord): void {
    const type = getField(state, 'type')
    if (!state.exists || type === put.type || type === vertexType) return
    if (rowRecordsOf(state).some(([, other]) => other.put.type === type)) throw this.#dispute(state, 'type')
  }

  #dispute({ id }: NodeState, key: string): Error {
    this.disputed.add(id)
    const remedy =
      key === 'type'
        ? 'use ID spaces, as in the headers :ID(Person) and :START_ID(Person)'
        : 'rename the column'
    return new Error(
      `the ID "${id}" appears twice, and an earlier table gives another ${labelOf(key)}; change the IDs or ${remedy}`,
    )
  }

  #baseline(state: NodeState, table: Table, record: RowRecord): Baseline {
    const own = rowRecordOf(state, table.key)
    return {
      record,
      last:
        own === undefined
          ? withoutEmptied(state, this.#assumedRow(state, table))
          : this.#lastCells(state, own),
      isRecorded: own !== undefined,
      others: new Map(
        rowRecordsOf(state)
          .filter(([key]) => key !== table.key)
          .map(([key, other]) => [key, withoutEmptied(state, cellsOfRow(other), other)]),
      ),
    }
  }

  /** The tables of one import stand beside each other, so none of them counts as later. */
  #lastCells(state: NodeState, own: RowRecord): Cells {
    return withoutEmptied(state, cellsOfRow(own), own, this.#files.together)
  }

  #applyChanges(
    state: NodeState,
    table: Table,
    { record: row, last, isRecorded, others }: Baseline,
  ): Replacement | undefined {
    const [given, current, own] = [cellsOfRow(row), cellsOf(state), rowRecordOf(state, table.key)]
    const ownCells = own && cellsOfRow(own)
    const earlier = [
      ...others.values(),
      ...this.#reimport.importedStates(state).map((one) => withoutEmptied(state, cellsOf(one))),
    ]
    const [base, changed] = [emptyState(state.id), emptyState(state.id)]
    let replaced: Replacement | undefined
    let isChanged = own !== undefined && JSON.stringify(own.ends) !== JSON.stringify(row.ends)
    for (const key of new Set([...given.keys(), ...last.keys()])) {
      const [cell, before, stored] = [given.get(key), last.get(key), current.get(key)]
      if (
        cell === before ||
        (cell === undefined && !canRemove(row.put, key) && !(ownCells?.has(key) && hasOwnColumn(table, key)))
      )
        continue
      const imported = [last, ...earlier].flatMap((cells) => cells.get(key) ?? [])
      // A table without a record may have been moved, so it is compared with what any table gave.
      const compared = !isRecorded && before === undefined ? imported : [before ?? []].flat()
      const isNews = !compared.some((each) => isSameCell(each, cell))
      const isEdited = stored === undefined ? compared.length > 0 : !imported.includes(stored)
      isChanged ||= isNews
      if (isEdited ? !isNews : cell === undefined && stored !== before) continue
      const value = cell ?? (isEdited ? undefined : this.#remainingCell(key, stored, others))
      if (!isEdited && stored !== undefined && stored !== before && !isSameCell(stored, value)) {
        if (others.entries().some(([other, cells]) => this.#tables.has(other) && cells.get(key) === stored))
          throw this.#dispute(state, key)
        replaced = { kind: 'overridden', label: labelOf(key) }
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
  #assumedRow(state: NodeState, table: Table): Cells {
    const base = this.#reimport.folderBase(state)
    return new Map(base && [...cellsOf(base)].filter(([key]) => hasColumnFor(table, key)))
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
