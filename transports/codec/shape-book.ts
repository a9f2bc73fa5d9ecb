// Caches the object shapes (lists of keys) sent on a lane, with the ids by which the reader knows them.
import { shapeKeysMax, shapesMax } from './tokens.ts'

/** Minimum age, in frames, before a full cache is reset. Until then, new shapes are sent with inline keys. */
export const bookFramesMin = 256
/** Record positions in a frame for which the last shape is cached. */
const placesMax = 256
/** Maximum number of trie nodes. */
const stepsMax = shapesMax * 4

export interface Shape {
  readonly number: number
  readonly keys: readonly string[]
}

/** A node of the key trie, which allows lookups without allocating a key list. */
interface Step {
  next: Map<string, Step> | undefined
  shape: Shape | undefined
}

export class ShapeBook {
  #before: (Shape | undefined)[] = []
  #first: Step = newStep()
  #steps = 0
  /** The final trie node of each shape, by id. */
  #ends: Step[] = []
  #frames = 0
  #isFull = false

  get count(): number {
    return this.#ends.length
  }

  /** Whether the cache is full and old enough to be reset before the next frame. */
  get isWorn(): boolean {
    return this.#isFull && this.#frames >= bookFramesMin
  }

  /** The shape at this position in the previous frame, which usually repeats. */
  before(place: number): Shape | undefined {
    return this.#before[place]
  }

  /**
   * Finds or adds the record's shape; a new one has the previous `count` as its id. Undefined if it cannot be
   * cached.
   */
  find(record: object, place: number): Shape | undefined {
    let step = this.#first
    let keys = 0
    for (const key in record) {
      const next = step.next?.get(key) ?? this.#stepBehind(step, key)
      keys++
      if (next === undefined || keys > shapeKeysMax) return undefined
      step = next
    }
    const shape = step.shape ?? this.#shapeAt(step, record)
    if (place < placesMax) this.#before[place] = shape
    return shape
  }

  /** Removes the shapes from this id on, because their definitions were not sent. */
  untell(number: number): void {
    for (const step of this.#ends.splice(number)) step.shape = undefined
    this.#before = []
  }

  turnPage(): void {
    this.#frames++
  }

  forget(): void {
    this.#before = []
    this.#first = newStep()
    this.#steps = 0
    this.#ends = []
    this.#frames = 0
    this.#isFull = false
  }

  #stepBehind(step: Step, key: string): Step | undefined {
    this.#isFull ||= this.#steps === stepsMax
    if (this.#isFull) return undefined
    this.#steps++
    const next = newStep()
    step.next ??= new Map()
    step.next.set(key, next)
    return next
  }

  #shapeAt(step: Step, record: object): Shape | undefined {
    this.#isFull ||= this.#ends.length === shapesMax
    if (this.#isFull) return undefined
    step.shape = { number: this.#ends.length, keys: Object.keys(record) }
    this.#ends.push(step)
    return step.shape
  }
}

function newStep(): Step {
  return { next: undefined, shape: undefined }
}
