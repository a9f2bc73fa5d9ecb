// Shows workers, in shared memory, for which paths the main thread may still have tells on their way.
import { textHash } from '../../runtime/cluster/placement/text-hash.ts'
import type { Route } from './route.ts'

/** Paths share a mark. One that is set needlessly costs a call to the main thread, which clears it. */
const markCount = 4_096

export class TellMarks {
  readonly words: Int32Array = new Int32Array(new SharedArrayBuffer(markCount * Int32Array.BYTES_PER_ELEMENT))
  readonly #routes = new Map<number, Set<Route>>()

  add(route: Route): void {
    if (route.isMarked) return
    route.isMarked = true
    const mark = markOf(route.path)
    this.#routes.set(mark, (this.#routes.get(mark) ?? new Set<Route>()).add(route))
    Atomics.add(this.words, mark, 1)
  }

  delete(route: Route): void {
    if (!route.isMarked) return
    route.isMarked = false
    const mark = markOf(route.path)
    this.#routes.get(mark)?.delete(route)
    Atomics.sub(this.words, mark, 1)
  }

  /** The routes that set a path's mark. */
  sharing(path: string): Route[] {
    return [...(this.#routes.get(markOf(path)) ?? [])]
  }
}

export function isMarked(words: Int32Array, path: string): boolean {
  return Atomics.load(words, markOf(path)) > 0
}

function markOf(path: string): number {
  return textHash(path) % markCount
}
