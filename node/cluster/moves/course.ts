// Tracks a move's progress and lets the requester cancel it until it commits.
import { takenBack } from '../../threads/uprooting.ts'
import type { CancelSignal } from '../../../runtime/cancel-signal.ts'

/** Bytes transferred and total bytes. */
export interface Stand {
  readonly done: number
  readonly all: number
}

/** Held by the source node. */
export class Course {
  readonly #top: string
  readonly #recall = new AbortController()
  /** Size of the serialized subtree; 0 before the transfer. */
  #bytes = 0
  #bytesLeft: () => number = () => 0

  constructor(top: string) {
    this.#top = top
  }

  /** Aborted when the move is cancelled. */
  get signal(): CancelSignal {
    return this.#recall.signal
  }

  get stand(): Stand {
    return { done: Math.max(0, this.#bytes - this.#bytesLeft()), all: this.#bytes }
  }

  /** Marks the start of the transfer. @param left returns the bytes remaining */
  loading(bytes: number, left: () => number): void {
    this.#bytes = bytes
    this.#bytesLeft = left
  }

  recall(): void {
    this.#recall.abort()
  }

  /**
   * Call before each expensive step and before the commit.
   * @throws {Fault} `move-given-up`
   */
  check(): void {
    if (this.#recall.signal.aborted) throw takenBack(this.#top)
  }

  /**
   * Awaits a promise, rejecting early on cancellation.
   * @throws {Fault} `move-given-up`
   */
  async unlessRecalled<T>(promise: Promise<T>): Promise<T> {
    this.check()
    const { promise: recalled, reject } = Promise.withResolvers<never>()
    const stop = (): void => reject(takenBack(this.#top))
    this.signal.addEventListener('abort', stop, { once: true })
    try {
      return await Promise.race([promise, recalled])
    } finally {
      this.signal.removeEventListener('abort', stop)
    }
  }
}

/** Observed moves, keyed by requesting member and request id. */
export class Courses {
  readonly #byOrder = new Map<string, Course>()

  /** @param order the request id, or 0 if the move is not observed */
  begin(member: number, order: number, top: string): Course {
    const course = new Course(top)
    if (order > 0) this.#byOrder.set(`${member}:${order}`, course)
    return course
  }

  /** Undefined if the move is finished or unknown. */
  get(member: number, order: number): Course | undefined {
    return this.#byOrder.get(`${member}:${order}`)
  }

  end(member: number, order: number): void {
    this.#byOrder.delete(`${member}:${order}`)
  }
}
