// Stores the items of an import in small transactions, between which the node does its other work.
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import { conflictsOf } from '../store/conflicts.ts'
import { isStorageError } from '../store/database.ts'
import { modifiedField, setField } from '../store/node-state.ts'
import { isDeclaredKey } from '../tables/declared-columns.ts'
import { messageOf } from '../validation.ts'
import type { EdgeOperation, PutOperation } from '../model.ts'
import type { Graph } from '../store/graph.ts'
import type { Transaction } from '../store/transaction.ts'
import type { EdgeBase } from './edge-base.ts'
import type { Imported } from './record.ts'
import type { Reimport } from './reimport.ts'
import type { Source } from './source-file.ts'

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
    `rows replace the values of stored edges (${cases}); "graph diff" shows the earlier values, and --edges-as-nodes keeps every row`,
  kept: (cases: string) =>
    `edges that were changed or removed in the graph stay so, because their rows have not changed (${cases})`,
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

interface Item {
  readonly file: string
  readonly operation: Imported
  readonly source?: Source
  /** The edge that the node stands for. */
  readonly edge?: EdgeOperation | undefined
}

export const edgeName = ({ type, from, to }: EdgeOperation): string => `"${type}" from "${from}" to "${to}"`

export class ImportWriter {
  readonly report: ImportReport = { added: 0, updated: 0, unchanged: 0, edges: 0, problems: [], notes: [] }
  readonly #graph: Graph
  readonly #reimport: Reimport
  readonly #root: string
  readonly #author: string | undefined
  /** Nodes that stay deleted or were refused. Their edges are left out. */
  readonly #leftOut = new Set<string>()
  readonly #movedRows = new Set<string>()
  #batch: Item[] = []
  #length = 0
  #unlistedProblems = 0
  #batchSize = batchOperations
  readonly #edgeBase: EdgeBase
  readonly #summaries = new Map<keyof typeof summaries, { count: number; file: string; example: string }>()

  constructor(
    graph: Graph,
    reimport: Reimport,
    edgeBase: EdgeBase,
    root: string,
    author: string | undefined,
  ) {
    this.#edgeBase = edgeBase
    this.#graph = graph
    this.#reimport = reimport
    this.#root = root
    this.#author = author
  }

  async add(item: Item): Promise<void> {
    this.#length += JSON.stringify(item).length
    if (this.#batch.push(item) < this.#batchSize && this.#length < batchLength) return
    const startedMs = performance.now()
    this.#flush()
    const tookMs = performance.now() - startedMs
    this.#batchSize = Math.max(smallestBatch, Math.min(batchOperations, (this.#batchSize * batchMs) / tookMs))
    await delay(tookMs * pauseShare)
  }

  finish(): void {
    this.#flush()
    if (this.#unlistedProblems > 0)
      this.report.problems.push({
        file: `${this.#unlistedProblems} more rows or files`,
        problem: `only the first ${graphImportProblemsMax} problems are listed`,
      })
    for (const [kind, { count, file, example }] of this.#summaries)
      this.report.notes.push({ file, note: summaries[kind](`${count} in all, such as ${example}`) })
    this.#edgeBase.save()
  }

  /** Throws a failure of the graph itself, which ends the import. */
  reportProblem(file: string, error: unknown): void {
    const code = Fault.is(error) ? error.code : undefined
    if (isStorageError(error) || code === 'graph-unavailable') throw error
    const hint = code === 'file-invalid' ? `. ${(error as Fault).hint}` : ''
    if (this.report.problems.length >= graphImportProblemsMax) this.#unlistedProblems++
    else this.report.problems.push({ file, problem: messageOf(error) + hint })
  }

  #flush(): void {
    const batch = this.#batch
    this.#batch = []
    this.#length = 0
    this.#graph.transact((transaction) => {
      for (const item of batch) {
        try {
          this.#apply(transaction, item)
        } catch (error) {
          this.reportProblem(item.file, error)
        }
      }
    }, this.#author)
  }

  #apply(transaction: Transaction, { file, operation, source = {}, edge }: Item): void {
    if (operation.op !== 'put') return this.#link(transaction, file, operation)
    const id = this.#reimport.idOf(source) ?? operation.id
    const note = (text: string): void => void this.report.notes.push({ file, note: text })
    let state = transaction.state(id)
    if (edge !== undefined && state.exists && !this.#reimport.isKnown(state) && !this.#isSameRow(id, edge)) {
      this.#leftOut.add(id)
      throw new Error(`the node "${id}" has another row, from another folder; rename this file to keep both`)
    }
    const moved =
      state.exists || this.#reimport.isKnown(state) ? undefined : this.#reimport.moves.take(source)
    if (moved !== undefined) {
      state = transaction.document(
        transaction.moveDocument(transaction.documentOf(moved.id), id, source.file),
      )
      note(`the file was moved from ${moved.file}`)
    }
    const outcome = state.exists ? 'updated' : 'added'
    const wasDeleted = !state.exists && this.#reimport.isKnown(state)
    this.#reimport.merge(id, state, source)
    if (source.file !== undefined)
      setField(
        state,
        modifiedField,
        statSync(join(this.#root, source.file), { throwIfNoEntry: false })?.mtime.getTime(),
      )
    if (!state.exists) this.#leftOut.add(id)
    if (!state.exists) note(`the node "${id}" stays deleted, because its source has not changed`)
    else if (wasDeleted) note(`the deleted node "${id}" is restored, because its source has changed`)
    if (state.exists && conflictsOf(state).length > 0)
      note(`the node "${id}" has a conflict; see "graph conflicts"`)
    if (edge !== undefined) this.#moveEnds(transaction, file, id, edge)
    if (outcome === 'added') this.#noteMisread(file, operation)
    this.report[transaction.hasChanged(id) ? outcome : 'unchanged']++
  }

  #link(transaction: Transaction, file: string, edge: EdgeOperation): void {
    if (this.#leftOut.has(edge.from) || this.#leftOut.has(edge.to)) return
    const isOfRow = this.#movedRows.has(edge.from) || this.#movedRows.has(edge.to)
    if (!isOfRow && this.#edgeBase.keepEdit(edge)) return this.#summarize('kept', file, edgeName(edge))
    const before = transaction.changeEdge(edge)
    if (before === JSON.stringify(edge.properties)) return
    this.report.edges++
    if (before !== undefined && before !== '{}') this.#summarize('replaced', file, edgeName(edge))
  }

  #isSameRow(id: string, { from, type, to, properties }: EdgeOperation): boolean {
    const { index } = this.#graph
    const hasEnds = index.edgeJson(from, type, id) !== undefined && index.edgeJson(id, type, to) !== undefined
    return hasEnds && isDeepStrictEqual(index.get(id)?.properties, properties)
  }

  /** Removes the edges to the earlier ends of a row that is a node. */
  #moveEnds(transaction: Transaction, file: string, id: string, edge: EdgeOperation): void {
    const [{ index }, { from, type, to }] = [this.#graph, edge]
    if (index.edgeJson(from, type, to) !== undefined) this.#summarize('direct', file, edgeName(edge))
    if (index.typeOf(id) === undefined) return
    const ends = [index.edges({ to: id, type }), index.edges({ from: id, type })]
    const stale = ends.flat().filter((end) => end.from !== from && end.to !== to)
    for (const end of stale) transaction.apply({ ...end, op: 'unlink' })
    if (stale.length === 0) return
    this.#movedRows.add(id)
    this.#summarize('moved', file, `"${id}"`)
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
