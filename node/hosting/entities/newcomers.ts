// Chooses the entities that were used only once, so that an import or a stream of new keys does not fill the heap.
import { activityCount } from './activation.ts'
import type { Activation } from './activation.ts'

/** The latest entities of a thread that stay in memory although they were used only once. */
export const newcomersMax = 2_048
/** Messages within this time of an activation count as one use, as when a command creates an entity in several steps. */
const firstUseMs = 1_000
/** Each slot remembers one path that has left, by its hash. */
const leftSlots = 65_536

interface Newcomer {
  readonly activation: Activation
  readonly sinceMs: number
  /** The activity counter after its first use, once that is over. */
  firstUse?: number
}

export class Newcomers {
  /** The oldest first. The first use of those in `#settled` is over. */
  readonly #settled = new Map<Activation, Newcomer>()
  readonly #recent = new Map<Activation, Newcomer>()
  #left: { readonly hashes: Int32Array; readonly firstUseEndsMs: Float64Array } | undefined = undefined

  /** An entity that returns after its first use is no newcomer, and stays for its `idleMs`. */
  add(activation: Activation, nowMs: number): void {
    const hash = hashOf(activation.cell.path)
    const slot = hash & (leftSlots - 1)
    const hasReturned = this.#left?.hashes[slot] === hash && nowMs >= (this.#left.firstUseEndsMs[slot] ?? 0)
    if (!hasReturned) this.#recent.set(activation, { activation, sinceMs: nowMs })
  }

  delete(activation: Activation): void {
    if (!this.#recent.delete(activation)) this.#settled.delete(activation)
  }

  get areTooMany(): boolean {
    return this.#settled.size + this.#recent.size > newcomersMax
  }

  /** Removes the oldest, down to somewhat below the limit. @returns those of them that were used only once */
  takeOldest(nowMs: number): Activation[] {
    this.settle(nowMs)
    const taken: Activation[] = []
    for (const newcomers of [this.#settled, this.#recent])
      for (const { activation, firstUse } of newcomers.values()) {
        if (this.#settled.size + this.#recent.size <= newcomersMax * (15 / 16)) break
        newcomers.delete(activation)
        if (firstUse === undefined || firstUse === activityCount(activation.cell)) taken.push(activation)
      }
    return taken
  }

  /** Notes the end of first uses. A late call only makes more messages count as the first use. */
  settle(nowMs: number): void {
    for (const newcomer of this.#recent.values()) {
      if (nowMs - newcomer.sinceMs < firstUseMs) return
      newcomer.firstUse = activityCount(newcomer.activation.cell)
      this.#recent.delete(newcomer.activation)
      this.#settled.set(newcomer.activation, newcomer)
    }
  }

  noteLeft({ cell }: Activation, nowMs: number): void {
    this.#note(cell.path, nowMs)
  }

  /** A visit leaves at once, so the next messages may still belong to the first use. */
  noteVisit(path: string, nowMs: number): void {
    this.#note(path, nowMs + firstUseMs)
  }

  #note(path: string, firstUseEndMs: number): void {
    const hash = hashOf(path)
    const slot = hash & (leftSlots - 1)
    const { hashes, firstUseEndsMs } = (this.#left ??= {
      hashes: new Int32Array(leftSlots),
      firstUseEndsMs: new Float64Array(leftSlots),
    })
    const knownMs = hashes[slot] === hash ? (firstUseEndsMs[slot] ?? 0) : Infinity
    hashes[slot] = hash
    firstUseEndsMs[slot] = Math.min(knownMs, firstUseEndMs)
  }
}

/** FNV-1a, with the upper bits folded in. */
function hashOf(path: string): number {
  let hash = 0x81_1c_9d_c5
  for (let at = 0; at < path.length; at++) hash = Math.imul(hash ^ path.charCodeAt(at), 0x01_00_01_93)
  return hash ^ (hash >>> 15)
}
