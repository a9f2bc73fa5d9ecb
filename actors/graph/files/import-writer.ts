// Stores the items of an import in small transactions, between which the node does its other work.
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Fault } from 'troupe'
import { conflictsOf } from '../store/conflicts.ts'
import { isStorageError } from '../store/database.ts'
import { modifiedField, setField } from '../store/node-state.ts'
import { messageOf } from '../validation.ts'
import type { EdgeOperation } from '../model.ts'
import type { Graph } from '../store/graph.ts'
import type { Transaction } from '../store/transaction.ts'
import type { Imported } from './record.ts'
import type { Reimport } from './reimport.ts'
import type { Source } from './source-file.ts'

/** The most problems that the report of a graph import lists. Further problems are counted. */
const graphImportProblemsMax = 10_000
const batchOperations = 250
const batchLength = 1_000_000
/** A request takes several turns of the event loop, which should not wait for a batch each. */
const pauseMs = 2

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
}

export const edgeName = ({ type, from, to }: EdgeOperation): string => `"${type}" from "${from}" to "${to}"`

export class ImportWriter {
  readonly report: ImportReport = { added: 0, updated: 0, unchanged: 0, edges: 0, problems: [], notes: [] }
  readonly #graph: Graph
  readonly #reimport: Reimport
  readonly #root: string
  readonly #author: string | undefined
  readonly #deleted = new Set<string>()
  #batch: Item[] = []
  #length = 0
  #unlistedProblems = 0
  /** The stored edges that got other values, and the first of them. */
  #replaced: { count: number; file: string; name: string } | undefined

  constructor(graph: Graph, reimport: Reimport, root: string, author: string | undefined) {
    this.#graph = graph
    this.#reimport = reimport
    this.#root = root
    this.#author = author
  }

  async add(item: Item): Promise<void> {
    this.#length += JSON.stringify(item).length
    if (this.#batch.push(item) < batchOperations && this.#length < batchLength) return
    this.#flush()
    await delay(pauseMs)
  }

  finish(): void {
    this.#flush()
    if (this.#unlistedProblems > 0)
      this.report.problems.push({
        file: `${this.#unlistedProblems} more rows or files`,
        problem: `only the first ${graphImportProblemsMax} problems are listed`,
      })
    if (this.#replaced === undefined) return
    const { count, file, name } = this.#replaced
    this.report.notes.push({
      file,
      note: `rows replace the values of stored edges (${count} in all, such as ${name}); "graph diff" shows the earlier values, and --edges-as-nodes keeps every row`,
    })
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

  #apply(transaction: Transaction, { file, operation, source = {} }: Item): void {
    if (operation.op !== 'put') return this.#link(transaction, file, operation)
    const id = this.#reimport.idOf(source) ?? operation.id
    const note = (text: string): void => void this.report.notes.push({ file, note: text })
    let state = transaction.state(id)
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
    if (!state.exists) this.#deleted.add(id)
    if (!state.exists) note(`the node "${id}" stays deleted, because its source has not changed`)
    else if (wasDeleted) note(`the deleted node "${id}" is restored, because its source has changed`)
    if (state.exists && conflictsOf(state).length > 0)
      note(`the node "${id}" has a conflict; see "graph conflicts"`)
    this.report[transaction.hasChanged(id) ? outcome : 'unchanged']++
  }

  #link(transaction: Transaction, file: string, edge: EdgeOperation): void {
    if (this.#deleted.has(edge.from) || this.#deleted.has(edge.to)) return
    const before = transaction.changeEdge(edge)
    if (before === JSON.stringify(edge.properties)) return
    this.report.edges++
    if (before !== undefined && before !== '{}')
      (this.#replaced ??= { count: 0, file, name: edgeName(edge) }).count++
  }
}
