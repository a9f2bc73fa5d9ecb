// Quiesces and captures a root for a move, flushes its sent messages, and then commits or aborts.
import { capture } from '../../runtime/capture.ts'
import { Fault } from '../../runtime/fault.ts'
import { quiesce } from '../../runtime/quiesce.ts'
import { settling } from '../../runtime/cell-flags.ts'
import { pause, within } from './within-time.ts'
import type { CancelSignal } from '../../runtime/cancel-signal.ts'
import type { CaptureContext } from '../../runtime/capture.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { Departure } from '../../runtime/departure.ts'
import type { Home } from '../../transports/link/record.ts'
import type { Resident } from './resident.ts'
import type { Station } from './station.ts'

/** Timeout for responses from other runtimes during a move. */
export const arriveMsMax = 10_000

/** Maximum attempts while messages sent by the root are still queued. */
export const clearTriesMax = 20
/** Delay between those attempts. */
const clearPauseMs = 5

export interface UprootOrder {
  /** The source home. */
  readonly home: Home
  /** How long to wait for running handlers. */
  readonly deadlineMs: number
  /** Cancels the move and resumes the actors immediately. */
  readonly signal?: CancelSignal | undefined
}

export class Uprooting {
  readonly #station: Station
  /** Shared per runtime, so that removal from the cluster can discard all captured roots. */
  readonly #uprooted: Set<Departure>
  readonly #failpoint: ((step: 'quiesced' | 'captured', top: string) => void) | undefined

  constructor(
    { station, uprooted }: Pick<Resident, 'station' | 'uprooted'>,
    failpoint: ((step: 'quiesced' | 'captured', top: string) => void) | undefined,
  ) {
    this.#station = station
    this.#uprooted = uprooted
    this.#failpoint = failpoint
  }

  /** Waits for messages in flight from the root's previous move, which could otherwise be reordered. */
  async settled({ home, deadlineMs }: UprootOrder): Promise<void> {
    if ((rootAt(this.#station, home).flags & settling) === 0) return
    const { roads, runtime } = this.#station
    const settled = new Promise<void>((resolve) => roads.local.whenSettled(home.top, resolve))
    await within(runtime.host, deadlineMs, settled)
  }

  /**
   * Captures a root once its sent messages are flushed, so that messages from its new home cannot overtake them.
   * @throws {Fault} `move-busy` a handler runs too long, or messages stay queued for receivers that are also moving
   */
  async uproot(root: Cell, order: UprootOrder, context: CaptureContext): Promise<Departure> {
    const { clearing } = this.#station.arrivals
    const { top } = order.home
    for (let tries = 1; ; tries++) {
      const departure = await this.#depart(root, order, context)
      try {
        // Check this first: a queued message released during the flush would follow the flush markers.
        const waits = clearing.holdsFrom(top)
        // Usually nothing is unread, and the move continues in the same turn.
        const isClear =
          !waits && (clearing.isClear || (await within(root.host, arriveMsMax, clearing.clear(top))))
        if (isClear) return departure
      } catch (error) {
        this.plantBack(order.home, departure)
        throw error
      }
      this.plantBack(order.home, departure)
      if (tries === clearTriesMax) throw unclear(top)
      await pause(root.host, clearPauseMs)
    }
  }

  /** Resumes the root here and delivers held messages locally. */
  plantBack({ top, epoch }: Home, departure: Departure): void {
    const { roads } = this.#station
    const isOurs = this.#uprooted.delete(departure)
    if (isOurs) departure.release()
    roads.local.stayed(top, epoch)
    if (!isOurs) roads.local.gone(top)
  }

  /** Discards the local copy and forwards held and later messages to the new home. */
  giveAway(home: Home, departure: Departure): void {
    this.#uprooted.delete(departure)
    departure.discard()
    this.#station.roads.local.left(home)
  }

  async #depart(root: Cell, order: UprootOrder, context: CaptureContext): Promise<Departure> {
    const { home, deadlineMs, signal } = order
    if (signal?.aborted === true) throw takenBack(home.top)
    const { promise, resolve, reject } = Promise.withResolvers<Departure>()
    const giveUp = quiesce(root, { deadlineMs }, (result) => {
      if (result !== 'still') {
        reject(result)
        return
      }
      try {
        this.#failpoint?.('quiesced', home.top)
        const departure = capture(root, context)
        this.#uprooted.add(departure)
        this.#station.roads.local.leaving(home)
        this.#failpoint?.('captured', home.top)
        resolve(departure)
      } catch (error) {
        reject(Fault.wrap(error, 'move-failed', `Cannot move "${home.top}"`))
      }
    })
    const recalled = (): void => {
      giveUp()
      reject(takenBack(home.top))
    }
    signal?.addEventListener('abort', recalled, { once: true })
    try {
      return await promise
    } finally {
      signal?.removeEventListener('abort', recalled)
    }
  }
}

/**
 * Returns the root with this path and epoch; the name may have been reused.
 * @throws {Fault} `actor-unknown` if it has ended
 */
export function rootAt(
  { runtime, roads }: Pick<Station, 'runtime' | 'roads'>,
  { top, epoch = roads.local.epochOf(top) }: Pick<Home, 'top'> & Partial<Home>,
): Cell {
  const root = runtime.cellAt(top)
  if (root !== undefined && roads.local.epochOf(top) === epoch) return root
  throw new Fault('actor-unknown', `Cannot move "${top}": it has ended`, {
    hint: 'Run "tree" to list actors.',
  })
}

export function takenBack(top: string): Fault {
  return new Fault('move-given-up', `Cannot move "${top}": the move was cancelled before it committed`, {
    hint: 'No action is needed: the actor keeps running where it was.',
  })
}

function unclear(top: string): Fault {
  return new Fault(
    'move-busy',
    `Cannot move "${top}": its messages are still queued for moving receivers after ${clearTriesMax} attempts`,
    { hint: 'Retry when the other moves have finished.' },
  )
}
