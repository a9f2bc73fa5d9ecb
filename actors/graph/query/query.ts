// The form of a pattern query and of its result.
export interface Query {
  readonly match: readonly (
    | { node: string; id?: string | undefined; type?: string | undefined; tag?: string | undefined }
    | {
        from: string
        to: string
        type?: string
        as?: string
        hops?: readonly [min: number, max: number]
        /** Follows edges in both directions. */
        undirected?: boolean
        /** Names a path with the fewest edges: `p` selects the IDs of its nodes, and `p.length` counts its edges. */
        shortest?: string
        /** Keeps only the matches that have no such edge. */
        absent?: boolean
        /** Also keeps the matches that have no such edge. Its fields, and those of its new end, are then null. */
        optional?: boolean
        /** Narrows which edges count as the absent or optional one. */
        where?: Query['where']
      }
  )[]
  readonly where?: readonly (readonly [field: string, operator: string, value: unknown])[]
  /**
   * Fields such as `a.title` or `a.year`; `a` is the node's ID. Default: all nodes and paths.
   * With an aggregate such as `count(*)` or `sum(a.size)`, the other fields form the groups.
   */
  readonly select?: readonly string[]
  /** A leading `-` sorts in descending order. */
  readonly order?: readonly string[]
  readonly distinct?: boolean
  /** Default 100. */
  readonly limit?: number | undefined
  readonly offset?: number | undefined
}

export interface QueryResult {
  readonly rows: Record<string, unknown>[]
  /** The offset of the next page, or null on the last. */
  readonly next: number | null
  /** Set if a field of the query may not be the one that was meant. */
  readonly warning?: string
}
