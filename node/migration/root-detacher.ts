// Quiesces and captures a root for a move, flushes its sent messages, and then commits or aborts.
import { capture } from '../../runtime/migration/capture.ts'
import { Fault } from '../../runtime/fault.ts'
import { quiesce } from '../../runtime/migration/quiesce.ts'
import { settling } from '../../runtime/cell-flags.ts'
import { pause } from '../../runtime/scheduling/pause.ts'
import { withTimeout } from '../../runtime/scheduling/timeout.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { CaptureContext } from '../../runtime/migration/capture.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { CapturedSubtree } from '../../runtime/migration/captured-subtree.ts'
import type { Home } from '../../transports/link/record.ts'
import type { RootHost } from '../threads/root-host.ts'
import type { Endpoint } from '../threads/endpoint.ts'

/** Timeout for responses from other runtimes during a move. */
export const arriveMsMax = 10_000

/** Maximum attempts while messages sent by the root are still queued. */
export const clearTriesMax = 20
/** Delay between those attempts. */
const clearPauseMs = 5

export interface DetachRequest {
  /** The source home. */
  readonly home: Home
  /** How long to wait for running handlers. */
  readonly deadlineMs: number
  /** Cancels the move and resumes the actors immediately. */
  readonly signal?: CancelSignal | undefined
}

export class RootDetacher {
  readonly #endpoint: Endpoint
  /** Shared per runtime, so that removal from the cluster can discard all captured roots. */
  readonly #detached: Set<CapturedSubtree>
  readonly #failpoint: ((step: 'quiesced' | 'captured', rootPath: string) => void) | undefined

  constructor(
    { endpoint, detachedRoots }: Pick<RootHost, 'endpoint' | 'detachedRoots'>,
    failpoint: ((step: 'quiesced' | 'captured', rootPath: string) => void) | undefined,
  ) {
    this.#endpoint = endpoint
    this.#detached = detachedRoots
    this.#failpoint = failpoint
  }

  /** Waits for messages in flight from the root's previous move, which could otherwise be reordered. */
  async settled({ home, deadlineMs }: DetachRequest): Promise<void> {
    if ((rootAt(this.#endpoint, home).flags & settling) === 0) return
    const { roads, runtime } = this.#endpoint
    const settled = new Promise<void>((resolve) => roads.local.whenSettled(home.top, resolve))
    await withTimeout(runtime.host, deadlineMs, settled)
  }

  /**
   * Captures a root once its sent messages are flushed, so that messages from its new home cannot overtake them.
   * @throws {Fault} `move-busy` a handler runs too long, or messages stay queued for receivers that are also moving
   */
  async detach(root: Cell, order: DetachRequest, context: CaptureContext): Promise<CapturedSubtree> {
    const { clearing } = this.#endpoint.arrivals
    const { top: rootPath } = order.home
    for (let tries = 1; ; tries++) {
      const departure = await this.#capture(root, order, context)
      try {
        // Check this first: a queued message released during the flush would follow the flush markers.
        const waits = clearing.holdsFrom(rootPath)
        // Usually nothing is unread, and the move continues in the same turn.
        const isClear =
          !waits &&
          (clearing.isClear || (await withTimeout(root.host, arriveMsMax, clearing.clear(rootPath))))
        if (isClear) return departure
      } catch (error) {
        this.abort(order.home, departure)
        throw error
      }
      this.abort(order.home, departure)
      if (tries === clearTriesMax) throw undeliveredMessages(rootPath)
      await pause(root.host.timers, clearPauseMs)
    }
  }

  /** Resumes the root here and delivers held messages locally. */
  abort({ top: rootPath, epoch }: Home, departure: CapturedSubtree): void {
    const { roads } = this.#endpoint
    const isOurs = this.#detached.delete(departure)
    if (isOurs) departure.release()
    roads.local.moveAborted(rootPath, epoch)
    if (!isOurs) roads.local.stopped(rootPath)
  }

  /** Discards the local copy and forwards held and later messages to the new home. */
  commit(home: Home, departure: CapturedSubtree): void {
    this.#detached.delete(departure)
    departure.discard()
    this.#endpoint.roads.local.movedOut(home)
  }

  async #capture(root: Cell, order: DetachRequest, context: CaptureContext): Promise<CapturedSubtree> {
    const { home, deadlineMs, signal } = order
    if (signal?.aborted === true) throw moveCancelled(home.top)
    const { promise, resolve, reject } = Promise.withResolvers<CapturedSubtree>()
    const giveUp = quiesce(root, { deadlineMs }, (result) => {
      if (result !== 'still') {
        reject(result)
        return
      }
      try {
        this.#failpoint?.('quiesced', home.top)
        const departure = capture(root, context)
        this.#detached.add(departure)
        this.#endpoint.roads.local.moveStarted(home)
        this.#failpoint?.('captured', home.top)
        resolve(departure)
      } catch (error) {
        reject(Fault.wrap(error, 'move-failed', `Cannot move "${home.top}"`))
      }
    })
    const onAbort = (): void => {
      giveUp()
      reject(moveCancelled(home.top))
    }
    signal?.addEventListener('abort', onAbort, { once: true })
    try {
      return await promise
    } finally {
      signal?.removeEventListener('abort', onAbort)
    }
  }
}

/**
 * Returns the root with this path and epoch; the name may have been reused.
 * @throws {Fault} `actor-unknown` if it has ended
 */
export function rootAt(
  { runtime, roads }: Pick<Endpoint, 'runtime' | 'roads'>,
  { top: rootPath, epoch = roads.local.epochOf(rootPath) }: Pick<Home, 'top'> & Partial<Home>,
): Cell {
  const root = runtime.cellAt(rootPath)
  if (root !== undefined && roads.local.epochOf(rootPath) === epoch) return root
  throw new Fault('actor-unknown', `Cannot move "${rootPath}": it has ended`, {
    hint: 'Run "tree" to list actors.',
  })
}

export function moveCancelled(rootPath: string): Fault {
  return new Fault('move-given-up', `Cannot move "${rootPath}": the move was cancelled before it committed`, {
    hint: 'No action is needed: the actor keeps running where it was.',
  })
}

function undeliveredMessages(rootPath: string): Fault {
  return new Fault(
    'move-busy',
    `Cannot move "${rootPath}": its messages are still queued for moving receivers after ${clearTriesMax} attempts`,
    { hint: 'Retry when the other moves have finished.' },
  )
}
