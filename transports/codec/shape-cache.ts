// Caches the object shapes (lists of keys) sent on a lane, with the ids by which the reader knows them.
import { shapeKeysMax, shapesMax } from './tokens.ts'

/** Minimum age, in frames, before a full cache is reset. Until then, new shapes are sent with inline keys. */
export const shapeCacheFramesMin = 256
/** Record positions in a frame for which the last shape is cached. */
const placesMax = 256
/** Maximum number of trie nodes. */
const stepsMax = shapesMax * 4

export interface Shape {
  readonly number: number
  readonly keys: readonly string[]
}

/** A node of the key trie, which allows lookups without allocating a key list. */
interface TrieNode {
  next: Map<string, TrieNode> | undefined
  shape: Shape | undefined
}

export class ShapeCache {
  #previous: (Shape | undefined)[] = []
  #root: TrieNode = newTrieNode()
  #nodeCount = 0
  /** The final trie node of each shape, by id. */
  #ends: TrieNode[] = []
  /** The results of `findByKeys`. */
  #byKeys = new WeakMap<readonly string[], Shape>()
  #frames = 0
  #isFull = false

  get count(): number {
    return this.#ends.length
  }

  /** Whether the cache is full and old enough to be reset before the next frame. */
  get needsReset(): boolean {
    return this.#isFull && this.#frames >= shapeCacheFramesMin
  }

  /** The shape at this position in the previous frame, which usually repeats. */
  previousAt(position: number): Shape | undefined {
    return this.#previous[position]
  }

  /**
   * Finds or adds the record's shape; a new one has the previous `count` as its id. Undefined if it cannot be
   * cached.
   */
  find(record: object, position: number): Shape | undefined {
    let node = this.#root
    let keys = 0
    for (const key in record) {
      const next = node.next?.get(key) ?? this.#addChild(node, key)
      keys++
      if (next === undefined || keys > shapeKeysMax) return undefined
      node = next
    }
    const shape = node.shape ?? this.#shapeAt(node, Object.keys(record))
    if (position < placesMax) this.#previous[position] = shape
    return shape
  }

  /** Like `find`, for a shape of another lane. */
  findByKeys(keys: readonly string[]): Shape | undefined {
    const known = this.#byKeys.get(keys)
    if (known !== undefined) return known
    let node: TrieNode | undefined = this.#root
    for (const key of keys) node &&= node.next?.get(key) ?? this.#addChild(node, key)
    const shape = node && (node.shape ?? this.#shapeAt(node, keys))
    if (shape !== undefined) this.#byKeys.set(keys, shape)
    return shape
  }

  /** Removes the shapes from this id on, because their definitions were not sent. */
  rollBack(number: number): void {
    for (const node of this.#ends.splice(number)) node.shape = undefined
    this.#byKeys = new WeakMap()
    this.#previous = []
  }

  endFrame(): void {
    this.#frames++
  }

  reset(): void {
    this.#previous = []
    this.#root = newTrieNode()
    this.#nodeCount = 0
    this.#ends = []
    this.#byKeys = new WeakMap()
    this.#frames = 0
    this.#isFull = false
  }

  #addChild(node: TrieNode, key: string): TrieNode | undefined {
    this.#isFull ||= this.#nodeCount === stepsMax
    if (this.#isFull) return undefined
    this.#nodeCount++
    const next = newTrieNode()
    node.next ??= new Map()
    node.next.set(key, next)
    return next
  }

  #shapeAt(node: TrieNode, keys: readonly string[]): Shape | undefined {
    this.#isFull ||= this.#ends.length === shapesMax
    if (this.#isFull) return undefined
    node.shape = { number: this.#ends.length, keys }
    this.#ends.push(node)
    return node.shape
  }
}

function newTrieNode(): TrieNode {
  return { next: undefined, shape: undefined }
}
