// Handles the `move-*` RPCs from other nodes.
import { bookingOf, cargoOf, isTexts, moveRequestOf } from './move-words.ts'
import { descentFlaw, lowerVersions } from './way-back.ts'
import { notOurs } from '../../mirrors/mirror.ts'
import { talkMsMax, talkOf } from './talk.ts'
import type { Agreement } from '../agreement.ts'
import type { ClusterParts } from '../cluster-parts.ts'
import type { Departures } from './departures.ts'
import type { FaultRecord } from '../../../runtime/fault.ts'
import type { Freight } from './freight.ts'
import type { Inbound } from './inbound.ts'
import type { Landings } from './landings.ts'
import type { Nameless } from '../../../actors/cluster/placement/emptying.ts'

/** Maximum anonymous roots in one response. */
export const namelessMax = 10_000

export interface MoveDeskParts extends Pick<ClusterParts, 'fleet' | 'definitions'> {
  readonly agreement: Agreement
  readonly inbound: Inbound
  readonly departures: Departures
  readonly landings: Landings
  freight(): Freight | undefined
}

export class MoveDesk {
  readonly #parts: MoveDeskParts

  constructor(parts: MoveDeskParts) {
    this.#parts = parts
  }

  /**
   * Returns undefined for an unknown or malformed request.
   * @throws {Fault}
   */
  answer(verb: string, input: unknown, member: number): unknown {
    const { inbound, departures, fleet, freight } = this.#parts
    switch (verb) {
      case 'move-book': {
        const booking = bookingOf(input)
        if (booking !== undefined) inbound.book(member, booking)
        return booking === undefined ? undefined : null
      }
      case 'move-load': {
        const cargo = cargoOf(input)
        if (cargo !== undefined) inbound.load(member, cargo)
        return cargo === undefined ? undefined : null
      }
      case 'move-cancel':
        if (typeof input === 'number') inbound.cancel(member, input)
        return null
      case 'move-recall':
        if (typeof input === 'number') departures.recall(member, input)
        return null
      case 'move-look':
        return typeof input === 'number' ? (departures.look(member, input) ?? null) : undefined
      case 'move-talk':
        return typeof input === 'number' && input <= talkMsMax ? talkOf(fleet, Math.max(0, input)) : undefined
      case 'move-return':
        return isTexts(input) ? this.#oneWay(input) : undefined
      case 'move-nameless':
        return this.nameless()
      case 'move-trace':
        return isTexts(input) ? (freight()?.traces(input) ?? []) : undefined
      case 'move-bequeath':
        return typeof input === 'string' ? this.#bequeath(input, member) : undefined
      case 'move-landed':
        return typeof input === 'string' ? this.#landed(input) : undefined
      case 'move-root':
      case 'move-plan': {
        const request = moveRequestOf(input)
        if (request === undefined) return undefined
        return verb === 'move-root' ? departures.move(request, member) : departures.plan(request)
      }
      default:
        return undefined
    }
  }

  /** Lists the local anonymous roots that are not registered with the council. */
  nameless(): Nameless[] {
    const { fleet, agreement } = this.#parts
    return [...fleet.office.homes.entries()]
      .filter(({ top, order }) => order.number !== undefined && agreement.facts.home(top) === undefined)
      .slice(0, namelessMax)
      .map(({ top, order }) => ({
        top,
        definition: `${order.definition}@${order.version}`,
        onLoss: order.onLoss ?? 'rehome',
      }))
  }

  /** Sends records only to the root's owner according to the council. */
  async #bequeath(top: string, member: number): Promise<null> {
    const { agreement } = this.#parts
    await new Promise<void>((resolve) => agreement.applied.catchUp(() => resolve()))
    if (agreement.facts.home(top)?.member !== member) throw notOurs(top)
    await this.#parts.freight()?.bequeath(top, member)
    return null
  }

  /** Why roots could not be downgraded to these definitions, or null. */
  #oneWay(definitions: readonly string[]): FaultRecord | null {
    const { definitions: loaded } = this.#parts
    const own = loaded.list().map(({ definition: one }) => `${one.name}@${one.version}`)
    return descentFlaw('Cannot move it back', lowerVersions(own, definitions), loaded)?.toJSON() ?? null
  }

  /** Resolves once an incoming root reaches its final thread, or with the fault that prevented it. */
  async #landed(top: string): Promise<FaultRecord | null> {
    await new Promise<void>((resolve) => this.#parts.agreement.applied.catchUp(() => resolve()))
    return (await this.#parts.landings.ended(top))?.toJSON() ?? null
  }
}
