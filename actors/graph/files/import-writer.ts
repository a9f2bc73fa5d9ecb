// Stores the items of an import in small transactions, between which the node does its other work.
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { conflictsOf } from '../store/conflicts.ts'
import { isStorageError } from '../store/database.ts'
import { modifiedField, setField } from '../store/node-state.ts'
import { isDeclaredKey } from '../tables/declared-columns.ts'
import { EdgeRows, digestOf } from './edge-rows.ts'
import { NodeRows } from './node-rows.ts'
import { rowRecordOf } from './row-cells.ts'
import type { Edge, EdgeOperation, Properties, PutOperation } from '../model.ts'
import type { Graph } from '../store/graph.ts'
import type { NodeState } from '../store/node-state.ts'
import type { Transaction } from '../store/transaction.ts'
import type { RowRecord, Table } from './row-cells.ts'
import type { Reimport } from './reimport.ts'
import type { Source } from './source-file.ts'
import type { TableFiles } from './table-files.ts'

/** The most problems that the report of a graph import lists. Further problems are counted. */
const graphImportProblemsMax = 10_000
const batchOperations = 250
/** On a slow or busy machine, batches shrink to about this time. */
const batchMs = 100
const smallestBatch = 20
const batchLength = 1_000_000
/** Follows each batch, as a share of its time. A request takes several turns, which should not wait for a batch each. */
const pauseShare = 0.1

/** Notes that are given once, with a count and an example. */
const summaries = {
  replaced: (cases: string) =>
    `rows replace the values of stored edges (${cases}); "graph diff" shows the earlier values, --type '{file}' keeps tables apart, and --edges-as-nodes keeps every row`,
  retyped: (cases: string) =>
    `edges replace those that the same rows gave under another type (${cases}); "graph diff" shows the earlier edges`,
  kept: (cases: string) =>
    `edges that were changed or removed in the graph stay so, because their rows have not changed (${cases})`,
  overridden: (cases: string) =>
    `rows replace values that other tables gave (${cases}); "graph diff" shows the earlier values`,
  shared: (cases: string) =>
    `several tables give the same edge, which is stored once (${cases}); to keep every row, import with --type '{file}' or --edges-as-nodes`,
  equal: (cases: string) =>
    `rows equal rows of another table, and both are kept (${cases}); if the file is a copy, delete these nodes`,
  hidden: (cases: string) =>
    `some columns have the name of a node's own field, so a query must write them with "properties" (${cases})`,
  moved: (cases: string) => `rows connect other nodes than in the last import (${cases})`,
  direct: (cases: string) =>
    `stored edges also connect the ends of these rows (${cases}); unlink them if they come from the same rows`,
  misread: (cases: string) =>
    `an earlier release imported these rows under their names (${cases}); delete those nodes`,
}

export interface ImportReport {
  added: number
  updated: number
  unchanged: number
  /** New or changed edges, without those that links in the text imply. */
  edges: number
  readonly problems: { file: string; problem: string }[]
  /** Warnings: how ambiguous input was read, and conflicts, moves and deletions. */
  readonly notes: { file: string; note: string }[]
}

/** `file` is the place that the report names. */
type Item = { readonly file: string } & (
  | { readonly kind: 'file'; readonly id: string; readonly source: Source }
  | { readonly kind: 'row'; readonly table: Table; readonly row: RowRecord }
  | { readonly kind: 'edge'; readonly table: string; readonly operation: EdgeOperation }
)

export const edgeName = ({ type, from, to }: Omit<Edge, 'properties'>): string =>
  `"${type}" from "${from}" to "${to}"`

const includesValues = (all: Properties, some: Properties): boolean =>
  digestOf({ ...all, ...some }) === digestOf(all)

export class ImportWriter {
  readonly report: ImportReport = { added: 0, updated: 0, unchanged: 0, edges: 0, problems: [], notes: [] }
  readonly #graph: Graph
  readonly #reimport: Reimport
  readonly #root: string
  readonly #author: string | undefined
  /** Nodes that stay deleted or were refused. Their edges are left out. */
  readonly #leftOut = new Set<string>()
  #batch: Item[] = []
  #length = 0
  #lastEdge: { name: string; file: string; properties: Properties } | undefined
  #unlistedProblems = 0
  #batchSize = batchOperations
  readonly #tableFiles: TableFiles
  readonly #nodeRows: NodeRows
  readonly #edgeRows: EdgeRows
  readonly #summaries = new Map<keyof typeof summaries, { count: number; file: string; example: string }>()

  constructor(
    graph: Graph,
    reimport: Reimport,
    tableFiles: TableFiles,
    root: string,
    author: string | undefined,
  ) {
    this.#tableFiles = tableFiles
    this.#nodeRows = new NodeRows(reimport, tableFiles)
    this.#edgeRows = new EdgeRows(graph.index, tableFiles)
    this.#graph = graph
    this.#reimport = reimport
    this.#root = root
    this.#author = author
  }

  async add(item: Item): Promise<void> {
    this.#length += JSON.stringify(item).length
    if (this.#batch.push(item) < this.#batchSize && this.#length < batchLength) return
    const startedMs = performance.now()
    this.flush()
    const tookMs = performance.now() - startedMs
    this.#batchSize = Math.max(smallestBatch, Math.min(batchOperations, (this.#batchSize * batchMs) / tookMs))
    await delay(tookMs * pauseShare)
  }

  finish(): void {
    this.flush()
    if (this.#unlistedProblems > 0)
      this.report.problems.push({
        file: `${this.#unlistedProblems} more rows or files`,
        problem: `only the first ${graphImportProblemsMax} problems are listed`,
      })
    for (const [kind, { count, file, example }] of this.#summaries)
      this.report.notes.push({ file, note: summaries[kind](`${count} in all, such as ${example}`) })
  }

  /** Throws a failure of the graph itself, which ends the import. */
  reportProblem(file: string, error: unknown): void {
    const code = Fault.is(error) ? error.code : undefined
    if (isStorageError(error) || code === 'graph-unavailable' || code === 'command-cancelled') throw error
    const hint = code === 'file-invalid' ? `. ${(error as Fault).hint}` : ''
    if (this.report.problems.length >= graphImportProblemsMax) this.#unlistedProblems++
    else this.report.problems.push({ file, problem: messageOf(error) + hint })
  }

  /** Reports a row with an unknown or disputed end. Call it once the nodes are stored. */
  acceptsEnds(file: string, { from, to }: Omit<Edge, 'properties'>): boolean {
    const missing = [from, to].filter((id) => this.#graph.index.typeOf(id) === undefined)
    const unknown = missing.find((id) => !this.#leftOut.has(id))
    if (unknown !== undefined) this.reportProblem(file, `there is no node "${unknown}"`)
    return unknown === undefined && this.#hasUndisputedEnds(file, { from, to })
  }

  #hasUndisputedEnds(file: string, { from, to }: Pick<Edge, 'from' | 'to'>): boolean {
    const id = [from, to].find((end) => this.#nodeRows.disputed.has(end))
    if (id === undefined) return true
    this.reportProblem(file, `the tables disagree about the node "${id}", so this edge may mean another`)
    return false
  }

  flush(): void {
    const batch = this.#batch
    this.#batch = []
    this.#length = 0
    this.#graph.transact((transaction) => {
      for (const item of batch) {
        try {
          if (item.kind === 'file') this.#mergeFile(transaction, item)
          else if (item.kind === 'row') this.#mergeRow(transaction, item)
          else this.#link(transaction, item)
        } catch (error) {
          this.reportProblem(item.file, error)
        }
      }
    }, this.#author)
  }

  #mergeFile(transaction: Transaction, { file, id: givenId, source }: Item & { kind: 'file' }): void {
    const id = this.#reimport.idOf(source) ?? givenId
    let state = transaction.state(id)
    const moved =
      state.exists || this.#reimport.isKnown(state) ? undefined : this.#reimport.moves.take(source)
    if (moved !== undefined) {
      state = transaction.document(
        transaction.moveDocument(transaction.documentOf(moved.id), id, source.file),
      )
      this.report.notes.push({ file, note: `the file was moved from ${moved.file}` })
    }
    const before = { exists: state.exists, isKnown: this.#reimport.isKnown(state) }
    this.#reimport.merge(id, state, source)
    const info = statSync(join(this.#root, source.file ?? ''), { throwIfNoEntry: false })
    setField(state, modifiedField, info?.mtime.getTime())
    this.#count(transaction, { file, id, state }, before)
  }

  #mergeRow(transaction: Transaction, { file, table, row }: Item & { kind: 'row' }): void {
    const id = this.#currentId(row.put.id, table)
    const state = transaction.state(id)
    const last = rowRecordOf(state, table.key)
    if (last !== undefined && last.put.id !== row.put.id)
      throw new Error(
        `the node of the row "${last.put.id}" has been renamed to "${id}"; rename it again, or change this ID`,
      )
    const before = { exists: state.exists, isKnown: last !== undefined }
    if (last === undefined && !state.exists) this.#checkEqualRows(file, row)
    const replaced = this.#nodeRows.merge(state, table, row)
    if (replaced !== undefined) this.#summarize(replaced.kind, file, `${replaced.label} of "${id}"`)
    if (row.ends !== undefined) this.#moveEnds(transaction, file, id, last?.ends, row.ends)
    if (!before.exists) this.#noteMisread(file, row.put)
    this.#noteHidden(file, row.put)
    this.#count(transaction, { file, id, state }, before)
  }

  #count(
    transaction: Transaction,
    { file, id, state }: { file: string; id: string; state: NodeState },
    before: { exists: boolean; isKnown: boolean },
  ): void {
    const note = (text: string): void => void this.report.notes.push({ file, note: text })
    if (!state.exists) this.#leftOut.add(id)
    if (!state.exists) note(`the node "${id}" stays deleted, because its source has not changed`)
    else if (!before.exists && before.isKnown)
      note(`the deleted node "${id}" is restored, because its source has changed`)
    if (state.exists && conflictsOf(state).length > 0)
      note(`the node "${id}" has a conflict; see "graph conflicts"`)
    const outcome = before.exists ? 'updated' : 'added'
    this.report[transaction.hasChanged(id) ? outcome : 'unchanged']++
  }

  #link(transaction: Transaction, { file, table, operation }: Item & { kind: 'edge' }): void {
    if (this.#leftOut.has(operation.from) || this.#leftOut.has(operation.to)) return
    // Edges arrive sorted, and a table's own repeats have been removed.
    const name = edgeName(operation)
    const { properties = {} } = operation
    const earlier = name === this.#lastEdge?.name ? this.#lastEdge : undefined
    if (!this.#hasUndisputedEnds(file, operation)) return
    if (earlier && !includesValues(properties, earlier.properties))
      throw new Error(
        `the edge ${name} has other values in ${earlier.file}; to keep both, import with --type '{file}' or --edges-as-nodes`,
      )
    const outcome = this.#edgeRows.apply(transaction, table, operation)
    if (this.#edgeRows.withdrawFormerTypes(transaction, table, operation))
      this.#summarize('retyped', file, name)
    if (earlier && outcome === 'unchanged') this.#summarize('shared', file, name)
    this.#lastEdge = { name, file, properties }
    if (outcome !== 'unchanged' && outcome !== 'kept') this.report.edges++
    if (outcome !== 'unchanged' && outcome !== 'added') this.#summarize(outcome, file, name)
  }

  /** A row follows its node through a rename. A document keeps the name of its first ID. */
  #currentId(id: string, table: Table): string {
    const { documents } = this.#graph.index
    const first = documents.get(id)
    if (first === undefined || first.id === id || documents.named(id) !== undefined) return id
    return rowRecordOf(documents.state(id), table.key) === undefined ? id : first.id
  }

  /** Nothing tells a moved table from a new one with equal rows, unless both files exist. */
  #checkEqualRows(file: string, { put, ends }: RowRecord): void {
    if (ends === undefined) return
    const { index } = this.#graph
    const digest = digestOf(put.properties ?? {})
    // Many tables may use one ID, and the index is faster to read than their documents.
    const mayBeEqual = (name: string): boolean => {
      const node = index.get(name)
      if (node === undefined || digestOf(node.properties) === digest) return true
      return index.edgeJson(ends.from, ends.type, name) !== undefined
    }
    const equalTables = index.documents
      .namesStartingWith(put.id.slice(0, put.id.lastIndexOf('@') + 1))
      .filter(mayBeEqual)
      .flatMap((name) => {
        const table = name.slice(name.lastIndexOf('-') + 1)
        const other = rowRecordOf(index.documents.state(name), table)
        const hasEnds = JSON.stringify(other?.ends) === JSON.stringify(ends)
        return hasEnds && digestOf(other?.put.properties ?? {}) === digest ? table : []
      })
    const gone = equalTables.find((table) => this.#tableFiles.presenceOf(table) !== 'present')
    if (gone === undefined)
      return equalTables.length > 0 ? this.#summarize('equal', file, `"${put.id}"`) : undefined
    this.#leftOut.add(put.id)
    const path = this.#tableFiles.pathOf(gone)
    throw new Error(
      `it equals a row of ${path === undefined ? 'a table that another device imported' : `${path}, which is gone`}, so the file may have been moved; if the row is new, add a column that tells it apart`,
    )
  }

  /** Removes the edges to the earlier ends of a row that is a node. */
  #moveEnds(
    transaction: Transaction,
    file: string,
    id: string,
    last: RowRecord['ends'],
    ends: Omit<Edge, 'properties'>,
  ): void {
    const { from, type, to } = ends
    if (this.#graph.index.edgeJson(from, type, to) !== undefined)
      this.#summarize('direct', file, edgeName(ends))
    if (last === undefined || JSON.stringify(last) === JSON.stringify(ends)) return
    if (last.from !== from || last.type !== type) this.#edgeRows.withdraw(transaction, { ...last, to: id })
    if (last.to !== to || last.type !== type) this.#edgeRows.withdraw(transaction, { ...last, from: id })
    this.#summarize('moved', file, `"${id}"`)
  }

  #noteHidden(file: string, put: PutOperation): void {
    const fields: Record<string, unknown> = { ...put }
    const name = ['version', 'id', 'type', 'title', 'text', 'tags'].find((each) => {
      const value = put.properties?.[each]
      return value !== undefined && value !== fields[each]
    })
    if (name !== undefined) this.#summarize('hidden', file, `a.properties.${name}`)
  }

  /** Release 0.4.0 took the ID column of Neo4j and Gremlin for a property. */
  #noteMisread(file: string, { title }: PutOperation): void {
    const earlier = title === undefined ? undefined : this.#graph.index.get(title)
    if (earlier !== undefined && Object.keys(earlier.properties).some(isDeclaredKey))
      this.#summarize('misread', file, `"${title}"`)
  }

  #summarize(kind: keyof typeof summaries, file: string, example: string): void {
    const summary = this.#summaries.get(kind) ?? { count: 0, file, example }
    this.#summaries.set(kind, { ...summary, count: summary.count + 1 })
  }
}
