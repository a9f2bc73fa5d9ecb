// Applies a table's row to its edge. The edge's source records a digest of the row that each table last gave, and an
// import applies only the rows that have changed since. The record outlives the edge, so a removed edge stays removed.
import { hash } from 'node:crypto'
import { edgeRecordField } from '../store/node-state.ts'
import type { Edge, EdgeOperation, Properties } from '../model.ts'
import type { GraphIndex } from '../store/graph-index.ts'
import type { Transaction } from '../store/transaction.ts'
import type { TableFiles } from './table-files.ts'

/** The type of the nodes that a plain list of edges creates. */
export const vertexType = 'vertex'

type Ends = Omit<Edge, 'properties'>

/** The same whether a cell is read as text or as a number, because later rows of its column may change that. */
export function digestOf(properties: Properties, ends: readonly string[] = []): string {
  const values = Object.entries(properties)
    .map(([key, value]) => [key, isNumeral(value) ? Number(value) : value] as const)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
  return hash('sha256', JSON.stringify([ends, values]))
}

const isNumeral = (value: unknown): boolean =>
  typeof value === 'string' && /^-?(?=.{1,15}$|\d+\.)(0|[1-9]\d*)(\.\d+)?(e[+-]?\d{1,2})?$/i.test(value)

const shortDigestOf = (properties: Properties): string => digestOf(properties).slice(0, 10)

export class EdgeRows {
  readonly #index: GraphIndex
  readonly #files: TableFiles
  /** Edges arrive sorted by their source, so one node's fields are enough. */
  #source: { id: string; fields: Map<string, string> } | undefined

  constructor(index: GraphIndex, files: TableFiles) {
    this.#files = files
    this.#index = index
  }

  /** `kept` means that the edge differed from its row, which has not changed. */
  apply(
    transaction: Transaction,
    table: string,
    edge: EdgeOperation,
  ): 'unchanged' | 'kept' | 'added' | 'replaced' {
    const { from, type, to, properties = {} } = edge
    if (this.#source?.id !== from) this.#source = { id: from, fields: this.#fieldsOf(from) }
    const field = edgeRecordField(type, to)
    const digests = JSON.parse(this.#source.fields.get(field) ?? '{}') as Record<string, string>
    const [digest, known] = [shortDigestOf(properties), Object.values(digests)]
    const stored = transaction.edgeJson(from, type, to)
    const storedDigest = stored && shortDigestOf(JSON.parse(stored) as Properties)
    // A table that was moved has no record yet, but its rows are known from its earlier path.
    const isEdited =
      table in digests
        ? digests[table] === digest && storedDigest !== digest
        : known.includes(digest) && !known.includes(storedDigest ?? '')
    if (!isEdited) transaction.changeEdge(edge)
    if (digests[table] !== digest) {
      const record = JSON.stringify({ ...digests, [table]: digest })
      transaction.setEdgeRecord(from, field, record)
      this.#source.fields.set(field, record)
    }
    if (isEdited) return 'kept'
    if (stored === JSON.stringify(properties)) return 'unchanged'
    return stored === undefined || stored === '{}' || storedDigest === digest ? 'added' : 'replaced'
  }

  /**
   * Call it after `apply`. Removes the edge that the same row gave under an earlier type, unless another table gives
   * it too. Returns whether there was one.
   */
  withdrawFormerTypes(transaction: Transaction, table: string, edge: EdgeOperation): boolean {
    const { from, to, properties = {} } = edge
    const types = this.#files.types.get(table)
    if (types?.current !== edge.type) return false
    let isRetyped = false
    for (const type of types.former) {
      const field = edgeRecordField(type, to)
      const {
        [table]: digest,
        rules: _mark,
        ...others
      } = JSON.parse(this.#source?.fields.get(field) ?? '{}') as Record<string, string>
      if (digest === undefined || digest !== shortDigestOf(properties)) continue
      if (Object.keys(others).length === 0) transaction.changeEdge({ op: 'unlink', from, type, to })
      const record = JSON.stringify(others)
      transaction.setEdgeRecord(from, field, record)
      this.#source?.fields.set(field, record)
      isRetyped = true
    }
    return isRetyped
  }

  /** Edges are imported after their nodes, so a node with one version has no records and need not be read. */
  #fieldsOf(id: string): Map<string, string> {
    if (this.#index.history(id, { limit: 2 }).length < 2) return new Map<string, string>()
    return this.#index.stateAt(id).fields
  }

  /** Removes an edge that a row no longer gives, so that a later row can give it again. */
  withdraw(transaction: Transaction, { from, type, to }: Ends): void {
    if (this.#index.documents.named(from) === undefined) return
    const { fields } = transaction.state(from)
    for (const field of [`edge:${type}\t${to}`, edgeRecordField(type, to)]) fields.delete(field)
  }
}
