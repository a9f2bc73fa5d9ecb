// Breadth-first searches for one link of a query: the ends of its walks, and its shortest paths.
import type { Database } from '../store/database.ts'
import type { Link } from './pattern.ts'

/** The nodes that a search has reached, each with the node before it and its number of edges. */
type Tree = Map<number, { readonly parent: number; readonly length: number }>

const rootedAt = (origin: number): Tree => new Map([[origin, { parent: origin, length: 0 }]])
/** An origin that is tested against more ends than this gets one full search instead of a search for each. */
const pairSearchesMax = 4
const originsKept = 4

export class Walker {
  readonly #database: Database
  readonly #link: Link
  readonly #types: string | null
  readonly #origins = new Map<number, { pairSearches: number; tree?: Tree }>()
  #isForward = true

  constructor(database: Database, link: Link, types: string | null) {
    this.#database = database
    this.#link = link
    this.#types = types
  }

  /** The keys that `origin` reaches, or only `end` among them. For a path, each is a pair with its length. */
  ends(isForward: boolean, origin: number, end: number | null): (number | [number, number])[] {
    const { kind, hops } = this.#link
    const found = (key: number, length: number = -1): (number | [number, number])[] =>
      length < hops[0] ? [] : [kind === 'path' ? [key, length] : key]
    if (isForward !== this.#isForward || (!this.#origins.has(origin) && this.#origins.size >= originsKept))
      this.#origins.clear()
    this.#isForward = isForward
    const known = this.#origins.get(origin) ?? { pairSearches: 0 }
    this.#origins.set(origin, known)
    // A walk may be longer than the shortest path, which therefore does not decide on a higher minimum.
    const isDecidedByPath = kind === 'path' || hops[0] <= Number(origin !== end)
    if (end !== null && isDecidedByPath && known.pairSearches++ < pairSearchesMax)
      return found(end, (isForward ? this.#meet(origin, end) : this.#meet(end, origin)).length - 1)
    known.tree ??= this.#search(origin)
    if (end !== null) return found(end, known.tree.get(end)?.length)
    return [...known.tree].flatMap(([key, { length }]) => found(key, length))
  }

  /** The keys along a shortest path between two nodes that `ends` has connected. */
  path(from: number, to: number): number[] {
    const tree = this.#origins.get(this.#isForward ? from : to)?.tree
    if (tree === undefined) return this.#meet(from, to)
    return this.#isForward ? towardRoot(tree, to).toReversed() : towardRoot(tree, from)
  }

  #search(origin: number): Tree {
    const [min, max] = this.#link.hops
    let tree = rootedAt(origin)
    let frontier = [origin]
    for (let length = 1; length <= max && frontier.length > 0; length++) {
      // A walk may return to the nodes that it passed before its minimum length.
      if (this.#link.kind === 'walk' && length <= min) tree = new Map()
      frontier = this.#grow(tree, frontier, this.#isForward, length)
    }
    return tree
  }

  /** Searches from both ends, always at the smaller frontier. Returns no keys if there is no path. */
  #meet(from: number, to: number): number[] {
    const forward = { tree: rootedAt(from), frontier: [from], length: 0 }
    const backward = { tree: rootedAt(to), frontier: [to], length: 0 }
    let middle = from === to ? from : undefined
    while (middle === undefined) {
      const [side, other] =
        forward.frontier.length <= backward.frontier.length ? [forward, backward] : [backward, forward]
      if (side.frontier.length === 0 || side.length + other.length >= this.#link.hops[1]) return []
      side.frontier = this.#grow(side.tree, side.frontier, side === forward, ++side.length)
      middle = side.frontier.find((key) => other.tree.has(key))
    }
    return [...towardRoot(forward.tree, middle).toReversed(), ...towardRoot(backward.tree, middle).slice(1)]
  }

  /** Adds the visible neighbours of the frontier to the tree, and returns those that are new. */
  #grow(tree: Tree, frontier: readonly number[], isForward: boolean, length: number): number[] {
    const { type, isUndirected } = this.#link
    const next: number[] = []
    for (const isOutgoing of isUndirected ? [true, false] : [isForward]) {
      const [near, far] = isOutgoing ? ['source', 'target'] : ['target', 'source']
      // Two JSON lists cost less time and memory than an object for each edge.
      const sql = `SELECT json_array(json_group_array(n.key), json_group_array(j.value))
        FROM json_each(?1) j CROSS JOIN edges e CROSS JOIN nodes n NOT INDEXED
        WHERE step(e.${far}) AND e.${near} = j.value AND n.key = e.${far} AND ${type === null ? '?2 IS NULL' : 'e.type = ?2'}
        AND n.type IS NOT NULL AND (?3 IS NULL OR n.type IN (SELECT value FROM json_each(?3)))`
      const lists = this.#database.value<string>(sql, JSON.stringify(frontier), type, this.#types)
      const [keys, parents] = JSON.parse(String(lists)) as [number[], number[]]
      for (const [index, key] of keys.entries()) {
        if (tree.has(key)) continue
        tree.set(key, { parent: parents[index] as number, length })
        next.push(key)
      }
    }
    return next
  }
}

function towardRoot(tree: Tree, start: number): number[] {
  const keys = [start]
  for (let node = tree.get(start); node !== undefined && node.length > 0; node = tree.get(node.parent))
    keys.push(node.parent)
  return keys
}
