// Handles the `move-*` RPCs from other nodes.
import {
  parseReserveRequest,
  parseTransferRequest,
  isStringArray,
  parseMoveRequest,
} from './move-protocol.ts'
import { checkDowngrade, lowerVersions } from './downgrade-check.ts'
import { notOwnerFault } from '../../mirrors/ownership.ts'
import { trafficSampleMsMax, sampleTraffic } from './traffic-sample.ts'
import type { CouncilClient } from '../../cluster/consensus/council-client.ts'
import type { ClusterDeps } from '../../cluster/cluster-deps.ts'
import type { MoveRequests } from './move-requests.ts'
import type { FaultRecord } from '../../../runtime/fault.ts'
import type { JournalTransfer } from './journal-transfer.ts'
import type { InboundMoves } from './inbound.ts'
import type { ThreadHandoff } from './thread-handoff.ts'
import type { AnonymousRoot } from '../../../runtime/cluster/placement/drain-plan.ts'

/** Maximum anonymous roots in one response. */
export const namelessMax = 10_000

export interface MoveHandlerDeps extends Pick<ClusterDeps, 'fleet' | 'definitions'> {
  readonly agreement: CouncilClient
  readonly inbound: InboundMoves
  readonly requests: MoveRequests
  readonly handoff: ThreadHandoff
  freight(): JournalTransfer | undefined
}

export class MoveHandler {
  readonly #deps: MoveHandlerDeps

  constructor(deps: MoveHandlerDeps) {
    this.#deps = deps
  }

  /**
   * Returns undefined for an unknown or malformed request.
   * @throws {Fault}
   */
  handle(method: string, input: unknown, member: number): unknown {
    const { inbound, requests: departures, fleet, freight } = this.#deps
    switch (method) {
      case 'move-book': {
        const booking = parseReserveRequest(input)
        if (booking !== undefined) inbound.reserve(member, booking)
        return booking === undefined ? undefined : null
      }
      case 'move-load': {
        const transfer = parseTransferRequest(input)
        if (transfer !== undefined) inbound.load(member, transfer)
        return transfer === undefined ? undefined : null
      }
      case 'move-cancel':
        if (typeof input === 'number') inbound.cancel(member, input)
        return null
      case 'move-recall':
        if (typeof input === 'number') departures.cancel(member, input)
        return null
      case 'move-look':
        return typeof input === 'number' ? (departures.progress(member, input) ?? null) : undefined
      case 'move-talk':
        return typeof input === 'number' && input <= trafficSampleMsMax
          ? sampleTraffic(fleet, Math.max(0, input))
          : undefined
      case 'move-return':
        return isStringArray(input) ? this.#checkDowngrade(input) : undefined
      case 'move-nameless':
        return this.nameless()
      case 'move-trace':
        return isStringArray(input) ? (freight()?.traces(input) ?? []) : undefined
      case 'move-bequeath':
        if (typeof input === 'string') return this.#sendRecords([input], member)
        return isStringArray(input) ? this.#sendRecords(input, member) : undefined
      case 'move-landed':
        return typeof input === 'string' ? this.#awaitHandoff(input) : undefined
      case 'move-root':
      case 'move-plan': {
        const request = parseMoveRequest(input)
        if (request === undefined) return undefined
        return method === 'move-root' ? departures.move(request, member) : departures.plan(request)
      }
      default:
        return undefined
    }
  }

  /** Lists the local anonymous roots that are not registered with the council. */
  nameless(): AnonymousRoot[] {
    const { fleet, agreement } = this.#deps
    return [...fleet.office.homes.entries()]
      .filter(
        ({ top: rootPath, order }) =>
          order.number !== undefined && agreement.facts.home(rootPath) === undefined,
      )
      .slice(0, namelessMax)
      .map(({ top: rootPath, order }) => ({
        top: rootPath,
        definition: `${order.definition}@${order.version}`,
        onLoss: order.onLoss ?? 'rehome',
      }))
  }

  /** Sends records only to their owner according to the council. */
  async #sendRecords(keys: readonly string[], member: number): Promise<null> {
    const { agreement, freight } = this.#deps
    const isCurrent = await new Promise<boolean>((resolve) => agreement.applied.catchUp(resolve))
    const transfer = freight()
    if (!isCurrent || transfer === undefined) throw notOwnerFault(keys.join(', '))
    await transfer.bequeath(keys, member)
    return null
  }

  /** Why roots could not be downgraded to these definitions, or null. */
  #checkDowngrade(definitions: readonly string[]): FaultRecord | null {
    const { definitions: loaded } = this.#deps
    const own = loaded.list().map(({ definition: one }) => `${one.name}@${one.version}`)
    return checkDowngrade('Cannot move it back', lowerVersions(own, definitions), loaded)?.toJSON() ?? null
  }

  /** Resolves once an incoming root reaches its final thread, or with the fault that prevented it. */
  async #awaitHandoff(rootPath: string): Promise<FaultRecord | null> {
    await new Promise<void>((resolve) => this.#deps.agreement.applied.catchUp(() => resolve()))
    return (await this.#deps.handoff.ended(rootPath))?.toJSON() ?? null
  }
}
