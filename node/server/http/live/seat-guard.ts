// Keeps the view, events and topic that a `presence` rule opens from callers whom the room has not admitted.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { admitsByHandler } from '../../../apps/room-doors.ts'
import { checkSeat, seatMissing } from '../../../features/rooms/admission.ts'
import type { Rule } from '../../../apps/access-rules.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { Node } from '../../../node.ts'

/** The seats of the socket that an operation has come through. */
export interface SocketSeats {
  /** A seat that the room would tell of its end before any later data. */
  holds(path: string, caller: Caller): boolean
  /** Resolves once the room has answered the socket's presences that are joining it now. */
  joined(path: string): Promise<unknown>
}

/** Belongs to one open operation. */
export class SeatGuard {
  readonly #node: Node
  readonly #path: string
  readonly #seats: SocketSeats | undefined
  /** `opening`: before the first check · `seated`: its latest check has relied on a seat · `free`: it has not. */
  #phase: 'opening' | 'seated' | 'free' = 'opening'

  /** @param seats undefined over HTTP */
  constructor(node: Node, path: string, seats: SocketSeats | undefined) {
    this.#node = node
    this.#path = path
    this.#seats = seats
  }

  /** Whether the seat is elsewhere, so that only the room knows if the caller may get the next delivery. */
  mustAskRoom(caller: Caller): boolean {
    return this.#phase === 'seated' && this.#seats?.holds(this.#path, caller) !== true
  }

  /** The rules that still allow, given the caller's seats. @throws {Fault} `access-denied` if none does */
  async narrow(rules: Rule[], caller: Caller): Promise<Rule[]> {
    const seatless = rules.filter(({ presence }) => presence !== true)
    const needsSeat =
      seatless.length < rules.length &&
      admitsByHandler(this.#node.entityManager.register.find(this.#path)?.definition) &&
      !this.#node.apps.access.hasRole(caller, 'view')
    const isSeated = needsSeat && (await this.#hasSeat(caller))
    if (needsSeat && !isSeated && seatless.length === 0) throw seatMissing(this.#path, 'read')
    this.#phase = isSeated ? 'seated' : 'free'
    return needsSeat && !isSeated ? seatless : rules
  }

  async #hasSeat(caller: Caller): Promise<boolean> {
    const holds = (): boolean => this.#seats?.holds(this.#path, caller) === true
    if (holds()) return true
    // Anonymous callers cannot be told apart, so only their own sockets speak for them.
    if (caller.kind !== 'anonymous' && (await this.#askRoom(caller))) return true
    // A page opens its presence and its watch together, in any order.
    if (this.#phase === 'opening') await this.#seats?.joined(this.#path)
    return holds()
  }

  async #askRoom(caller: Caller): Promise<boolean> {
    try {
      await checkSeat(this.#node.runtime.host, this.#path, caller)
      return true
    } catch (error) {
      if (Fault.is(error) && error.code === 'access-denied') return false
      throw error
    }
  }
}
