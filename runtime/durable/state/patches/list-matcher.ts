// Finds the old item that an item of a changed list stems from. A poor match only makes the patch larger.
import { isRef } from '../../../messaging/ref.ts'
import { objectsIn } from './shapes.ts'

/** After this many searches of a list, a table is cheaper. */
const searchesBeforeTable = 16

interface Lists {
  /** The list in the tree. */
  readonly source: readonly unknown[]
  readonly own: readonly unknown[]
  /** The handler's copies of the tree's objects, by number. */
  readonly copies: readonly unknown[]
  /** The number of the first object in `source`. */
  readonly first: number
  /** How many items at the start of `source` are matched already. */
  readonly used: number
}

/** Matches each old item at most once, so that a state never grows by more than its patch. */
export class ListMatcher {
  readonly #source: readonly unknown[]
  readonly #own: readonly unknown[]
  /** For each old item: what the handler got for it, its number, and whether it is matched. */
  readonly #lent: unknown[]
  readonly #numbers: Uint32Array
  readonly #isUsed: Uint8Array
  #searches = 0
  #positions: Map<unknown, number> | undefined = undefined
  #ownItems: Set<unknown> | undefined = undefined

  constructor({ source, own, copies, first, used }: Lists) {
    this.#source = source
    this.#own = own
    this.#lent = source.slice()
    this.#numbers = new Uint32Array(source.length)
    this.#isUsed = new Uint8Array(source.length).fill(1, 0, used)
    for (let position = 0, at = first; position < source.length; position++) {
      const objects = objectsIn(source[position])
      this.#numbers[position] = at
      if (objects > 0) this.#lent[position] = copies[at]
      at += objects
    }
  }

  isUsed(position: number): boolean {
    return this.#isUsed[position] !== 0
  }

  use(position: number): void {
    this.#isUsed[position] = 1
  }

  /** @param expected the position after the last match @returns the old item's position and number */
  find(index: number, expected: number): [position: number, at: number] | undefined {
    const item = this.#own[index]
    const position = this.#positionOf(item, index, expected)
    if (!this.isUsed(position)) return [position, this.#numbers[position] as number]
    // A new object in the place of one that has left the list is probably its changed copy.
    const isObject = typeof item === 'object' && item !== null && !isRef(item)
    if (!isObject || this.isUsed(expected) || objectsIn(this.#source[expected]) === 0) return undefined
    return this.#isStillListed(this.#lent[expected])
      ? undefined
      : [expected, this.#numbers[expected] as number]
  }

  /** -1 if there is none. */
  #positionOf(item: unknown, index: number, expected: number): number {
    const lent = this.#lent
    // Equal primitives are common, so try the places that one removal or one assignment would leave.
    if (lent[expected + 1] === item && !this.isUsed(expected + 1)) return expected + 1
    if (lent[index] === item && !this.isUsed(index)) return index
    if (++this.#searches > searchesBeforeTable)
      return (this.#positions ??= new Map(lent.map((one, position) => [one, position]))).get(item) ?? -1
    const later = lent.indexOf(item, expected)
    return later >= 0 ? later : lent.indexOf(item)
  }

  #isStillListed(copy: unknown): boolean {
    if (this.#searches <= searchesBeforeTable) return this.#own.includes(copy)
    return (this.#ownItems ??= new Set(this.#own)).has(copy)
  }
}
