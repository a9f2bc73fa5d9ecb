// Decides whether the rows of a table are nodes or edges. The table decides, so an empty end never makes a node of an edge.
import { endsIn, isNamed } from '../files/record.ts'
import type { Row, RowKind } from '../files/record.ts'

export class RowKinds {
  readonly #columns: ReadonlySet<string>
  readonly #ends: readonly [string, string] | undefined
  readonly #hasNames: boolean
  #hasNamedRows = false
  #hasNamedRowsWithEnds = false
  #hasRowsWithEnds = false
  #hasIdsWithEnds = false
  #hasBareEdges = false

  constructor(names: readonly string[]) {
    const columns = new Set(names)
    this.#columns = columns
    this.#ends = endsIn(names)
    this.#hasNames = columns.has('title') || columns.has('name') || (columns.has('text') && columns.has('id'))
  }

  /** Receives all rows before the first is read. */
  observe(row: Row): void {
    const hasEnd = this.#hasEnd(row)
    this.#hasNamedRows ||= isNamed(row)
    this.#hasNamedRowsWithEnds ||= hasEnd && isNamed(row)
    this.#hasRowsWithEnds ||= hasEnd
    this.#hasIdsWithEnds ||= hasEnd && 'id' in row
    this.#hasBareEdges ||= !isNamed(row) && !('id' in row) && this.#ends?.every((end) => end in row) === true
  }

  /** Throws if the row contradicts the kind of its table. */
  kindOf(row: Row): RowKind {
    const ends = this.#ends
    if (ends === undefined) return 'node'
    if (this.#isNodeTable) {
      if (isNamed(row) || !ends.every((end) => end in row)) return 'node'
      // It cannot be a node, and tables of 0.4.0 may list their edges this way.
      if (!('id' in row)) return ends
      throw new Error(`it has no ${this.#naming}, so it may be an edge, but the other rows are nodes`)
    }
    return this.#hasEnd(row) || !this.#listsNodesApart ? ends : 'node'
  }

  notes(): string[] {
    if (this.#ends === undefined) return []
    if (this.#isNodeTable)
      return [
        `rows with a "${this.#naming}" are nodes; if they are edges, rename that column`,
        ...(this.#hasBareEdges ? [`rows with both ends but no ID or "${this.#naming}" are edges`] : []),
      ]
    const [from, to] = this.#ends
    const other = endsIn([...this.#columns].filter((name) => name !== from))
    return other === undefined
      ? []
      : [
          `"${from}" and "${to}" come first, so they are the ends of the edges; if "${other[0]}" and "${other[1]}" are the ends, rename the first pair`,
        ]
  }

  get #isNodeTable(): boolean {
    return this.#hasNames && this.#hasNamedRowsWithEnds
  }

  /** Some exports put nodes and edges under one header, and each kind leaves the other's columns empty. */
  get #listsNodesApart(): boolean {
    if (this.#hasNames && this.#hasNamedRows) return true
    return this.#columns.has('id') && this.#hasRowsWithEnds && !this.#hasIdsWithEnds
  }

  get #naming(): string | undefined {
    return ['title', 'name', 'text'].find((name) => this.#columns.has(name))
  }

  #hasEnd(row: Row): boolean {
    return this.#ends?.some((end) => end in row) === true
  }
}
