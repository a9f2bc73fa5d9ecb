// The source and target sides of a thread move. Exactly one of them owns the root at any time.
import { dataFlaw, pinFlaw } from '../../runtime/capture-flaw.ts'
import type { Ask } from '../../runtime/ask.ts'
import { busy, halting, starting } from '../../runtime/cell-flags.ts'
import { FarOrigin } from '../../transports/link/far-origin.ts'
import { Fault } from '../../runtime/fault.ts'
import { captureContextOf, restoreContextOf } from './move-context.ts'
import { isNode } from '../../transports/link/border.ts'
import { Proxied } from '../../transports/link/proxied.ts'
import { holdStill, subtree } from '../../runtime/quiesce.ts'
import { restore } from '../../runtime/restore.ts'
import { arriveMsMax, rootAt, Uprooting } from './uprooting.ts'
import { within } from './within-time.ts'
import type { Captured } from '../../runtime/captured.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { Departure } from '../../runtime/departure.ts'
import type { Origin } from '../../runtime/envelope.ts'
import type { Home } from '../../transports/link/record.ts'
import type { Decisions } from './decisions.ts'
import type { MoveOrder, MoveOutcome } from './orders.ts'
import type { Resident } from './resident.ts'

/** The steps of a move, in order; tests end threads at each. */
export const moveSteps = [
  'quiesced',
  'captured',
  'sent',
  'restored',
  'committed',
  'activated',
  'discarded',
] as const

export type MoveStep = (typeof moveSteps)[number]

/** The serialized reply address of a pending ask. */
interface CapturedAsk {
  readonly thread: number
  readonly id: number
  readonly remainingMs: number
  readonly chain: readonly number[]
}

export class Mover {
  readonly #resident: Resident
  readonly #decisions: Decisions
  readonly #failpoint: ((step: MoveStep, top: string) => void) | undefined
  readonly #uprooting: Uprooting

  /** @param failpoint called at each step; throwing simulates the death of the thread */
  constructor(
    resident: Resident,
    decisions: Decisions,
    failpoint: ((step: MoveStep, top: string) => void) | undefined,
  ) {
    this.#resident = resident
    this.#decisions = decisions
    this.#failpoint = failpoint
    this.#uprooting = new Uprooting(resident, failpoint)
  }

  /**
   * Moves a root to another thread. On any failure before the commit it stays here.
   * @throws {Fault} `move-refused` `state-unmovable` `move-busy` `actor-unknown`, and what the target refuses with
   */
  async leave(order: MoveOrder): Promise<MoveOutcome> {
    const { station } = this.#resident
    await this.#uprooting.settled(order)
    if (!station.roads.links.has(order.target))
      await within(station.runtime.host, arriveMsMax, station.reach(order.target))
    const root = rootAt(station, order.home)
    // An idle actor is captured in this turn and validated by the codec. Validate a busy one before pausing it.
    const flaw = pinFlaw(root) ?? (isAtRest(root) ? undefined : dataFlaw(root))
    if (flaw !== undefined) throw flaw
    const { clock } = root.host
    const startMs = clock.now()
    const context = captureContextOf(this.#resident, (origin) => this.#askOf(origin))
    const departure = await this.#uprooting.uproot(root, order, context)
    try {
      const arrival = station.call(order.target, 'arrive', { order, captured: departure.captured })
      // Ignore a rejection that arrives after the timeout.
      arrival.catch(() => undefined)
      station.hurry(order.target)
      this.#failpoint?.('sent', order.home.top)
      await within(root.host, arriveMsMax, arrival)
    } catch (error) {
      const fault = Fault.wrap(error, 'move-failed', `Cannot move "${order.home.top}"`)
      this.#settle(order, departure, fault)
      throw inOtherWords(root, fault)
    }
    this.#settle(order, departure, undefined)
    return { actors: departure.captured.cells.length, pausedMs: clock.now() - startMs }
  }

  /** Restores a root and activates it only if setting the commit flag succeeds. */
  arrive(order: MoveOrder, captured: Captured): void {
    const { station } = this.#resident
    const { host, guardian } = station.runtime
    const { top, epoch } = order.home
    const context = restoreContextOf(this.#resident, (data) => this.#originOf(data))
    const arrival = restore(host, guardian, captured, context)
    let isIn = false
    try {
      this.#failpoint?.('restored', top)
      isIn = this.#decisions.commit(order)
    } finally {
      if (!isIn) arrival.dispose()
    }
    if (!isIn) throw givenUp(top)
    this.#failpoint?.('committed', top)
    const home: Home = { top, thread: station.thread, epoch: epoch + 1 }
    this.#resident.adopt(arrival.root, home, order.idleMs)
    arrival.activate()
    if (order.isPassing === true) holdStill(arrival.root)
    this.#failpoint?.('activated', top)
  }

  /** Applies the outcome. A fault does not imply an abort: the target may already have committed. */
  #settle(order: MoveOrder, departure: Departure, fault: Fault | undefined): void {
    const { top, epoch } = order.home
    const isGone = fault === undefined || this.#decisions.abort(order) === 'committed'
    if (!isGone) {
      this.#uprooting.plantBack(order.home, departure)
      return
    }
    this.#uprooting.giveAway({ top, thread: order.target, epoch: epoch + 1 }, departure)
    this.#failpoint?.('discarded', top)
  }

  #askOf(origin: Origin): CapturedAsk {
    const { station } = this.#resident
    const nowMs = station.runtime.host.clock.now()
    if (origin instanceof FarOrigin) {
      const { thread, id, dueMs, chain } = origin.ask
      const remainingMs = dueMs - nowMs
      if (!isNode(thread)) return { thread, id, remainingMs, chain }
      // Workers cannot address other nodes, so the main thread proxies the reply and keeps the call chain.
      const proxy = station.replies.open(new Proxied(origin), station.thread)
      return { thread: station.thread, id: proxy, remainingMs, chain: [] }
    }
    // Any other non-timer origin is a local ask.
    const ask = origin as Ask
    if (ask.table !== station.replies) {
      ask.id = station.replies.open(ask, station.thread)
      ask.table = station.replies
    }
    return { thread: station.thread, id: ask.id, remainingMs: ask.dueMs - nowMs, chain: [] }
  }

  #originOf(data: unknown): Origin {
    const { station } = this.#resident
    // Produced by `#askOf` on the source thread.
    const { remainingMs, ...ask } = data as CapturedAsk
    return station.askers.originOf({ ...ask, dueMs: station.runtime.host.clock.now() + remainingMs })
  }
}

/** Converts a codec fault into one that names the offending actor. */
export function inOtherWords(root: Cell, fault: Fault): Fault {
  if (fault.code === 'payload-unencodable') return dataFlaw(root) ?? fault
  if (fault.code !== 'payload-too-large') return fault
  return new Fault('state-unmovable', `Cannot move "${root.path}": its subtree is too large to transfer`, {
    hint: 'Keep large data out of the actor, or split it up among several roots.',
    cause: fault,
  })
}

/** Whether no handler is running, so the root can be captured in this turn. */
export function isAtRest(root: Cell): boolean {
  return subtree(root).every(({ flags }) => (flags & (busy | starting | halting)) === 0)
}

function givenUp(top: string): Fault {
  return new Fault('move-given-up', `Cannot move "${top}": the move was aborted before it committed`, {
    hint: 'Run "threads" to check whether the target is busy, then retry.',
  })
}
