// Tracks a move's progress and lets the requester cancel it until it commits.
import { unlessAborted } from '../../../runtime/time/timeout.ts'
import { moveCancelled } from '../../hosting/root-moves/root-move.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'

/** Bytes transferred and total bytes. */
export interface TransferProgress {
  readonly done: number
  readonly all: number
}

/** Held by the source node. */
export class MoveTracker {
  readonly #rootPath: string
  readonly #abort = new AbortController()
  /** Size of the serialized subtree; 0 before the transfer. */
  #bytes = 0
  #bytesLeft: () => number = () => 0

  constructor(rootPath: string) {
    this.#rootPath = rootPath
  }

  /** Aborted when the move is cancelled. */
  get signal(): CancelSignal {
    return this.#abort.signal
  }

  get progress(): TransferProgress {
    return { done: Math.max(0, this.#bytes - this.#bytesLeft()), all: this.#bytes }
  }

  /** Marks the start of the transfer. @param left returns the bytes remaining */
  startTransfer(bytes: number, left: () => number): void {
    this.#bytes = bytes
    this.#bytesLeft = left
  }

  cancel(): void {
    this.#abort.abort()
  }

  /**
   * Call before each expensive step and before the commit.
   * @throws {Fault} `move-given-up`
   */
  check(): void {
    if (this.#abort.signal.aborted) throw moveCancelled(this.#rootPath)
  }

  /**
   * Awaits a promise, rejecting early on cancellation.
   * @throws {Fault} `move-given-up`
   */
  async unlessCancelled<T>(promise: Promise<T>): Promise<T> {
    this.check()
    return await unlessAborted(this.signal, promise, () => moveCancelled(this.#rootPath))
  }
}

/** Observed moves, keyed by requesting member and request id. */
export class MoveTrackers {
  readonly #byOrder = new Map<string, MoveTracker>()

  /** @param order the request id, or 0 if the move is not observed */
  begin(member: number, order: number, rootPath: string): MoveTracker {
    const tracker = new MoveTracker(rootPath)
    if (order > 0) this.#byOrder.set(`${member}:${order}`, tracker)
    return tracker
  }

  /** Undefined if the move is finished or unknown. */
  get(member: number, order: number): MoveTracker | undefined {
    return this.#byOrder.get(`${member}:${order}`)
  }

  end(member: number, order: number): void {
    this.#byOrder.delete(`${member}:${order}`)
  }
}
