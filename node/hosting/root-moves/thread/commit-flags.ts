// One shared-memory flag per move in progress. The first compare-and-swap decides between commit and abort.

/** Maximum concurrent moves per node. */
export const movesMax = 4_096

const open = 0
const committed = 1
const aborted = 2

/** Move numbers wrap here, because the number and the decision share 32 bits. */
const numberMax = 2 ** 28

/** Atomic in all threads, and readable after the thread that decided has died. */
export class CommitFlags {
  readonly words: Int32Array
  readonly #free: number[] = []
  #last = 0

  /** @param words the node's shared array; omitted on the main thread, which allocates it */
  constructor(words?: Int32Array) {
    this.words = words ?? new Int32Array(new SharedArrayBuffer(movesMax * Int32Array.BYTES_PER_ELEMENT))
    if (words === undefined) for (let slot = movesMax - 1; slot >= 0; slot--) this.#free.push(slot)
  }

  /** Flags in use. Valid only on the allocating thread. */
  get inFlight(): number {
    return movesMax - this.#free.length
  }

  /** Allocates a flag; undefined if `movesMax` are in use. */
  begin(): { readonly slot: number; readonly number: number } | undefined {
    const slot = this.#free.pop()
    if (slot === undefined) return undefined
    this.#last = (this.#last + 1) % numberMax
    Atomics.store(this.words, slot, wordOf(this.#last, open))
    return { slot, number: this.#last }
  }

  /** Frees the flag. */
  end({ slot }: { readonly slot: number }): void {
    this.#free.push(slot)
  }

  /** Commits the move; false if it was already aborted. */
  commit({ slot, number }: { readonly slot: number; readonly number: number }): boolean {
    const before = wordOf(number, open)
    return Atomics.compareExchange(this.words, slot, before, wordOf(number, committed)) === before
  }

  /** Aborts the move unless it is already committed, and returns the final outcome. */
  abort(move: { readonly slot: number; readonly number: number }): 'committed' | 'aborted' {
    const { slot, number } = move
    Atomics.compareExchange(this.words, slot, wordOf(number, open), wordOf(number, aborted))
    return Atomics.load(this.words, slot) === wordOf(number, committed) ? 'committed' : 'aborted'
  }
}

function wordOf(number: number, decision: number): number {
  return (number << 2) | decision
}
