// Handles the calls of `move-calls.ts`.
import { expectReplies } from '../../hosting/root-moves/direct-replies.ts'
import { isBoundToNode } from './node-bound.ts'
import { checkDowngrade, lowerVersions } from './downgrade-check.ts'
import { notOwnerFault } from '../mirrors/ownership.ts'
import { sampleTraffic } from './traffic-sample.ts'
import {
  anonymousRootsCall,
  awaitLandingCall,
  cancelMoveCall,
  cancelReservationCall,
  checkReturnCall,
  expectRepliesCall,
  handoffMailCall,
  loadCall,
  moveProgressCall,
  moveRootCall,
  planMoveCall,
  reserveCall,
  sampleTrafficCall,
} from './move-calls.ts'
import { recordVersionsCall, sendRecordsCall } from '../mirrors/mirror-calls.ts'
import type { MailTransfer } from '../../hosting/shard-handoff/mail-transfer.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { MoveRequests } from './move-requests.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { JournalTransfer } from './journal-transfer.ts'
import type { InboundMoves } from './inbound.ts'
import type { ThreadHandoff } from './thread-handoff.ts'
import type { AnonymousRoot } from '../../../runtime/cluster/placement/drain-plan.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

/** Maximum anonymous roots in one response. */
export const namelessMax = 10_000

export interface MoveHandlerDeps extends Pick<ClusterDeps, 'coordinator' | 'definitions' | 'runtime'> {
  readonly councilClient: CouncilClient
  readonly calls: PeerCalls
  readonly mail: MailTransfer
  readonly inbound: InboundMoves
  readonly requests: MoveRequests
  readonly handoff: ThreadHandoff
  journalTransfer(): JournalTransfer | undefined
}

export class MoveHandler {
  readonly #deps: MoveHandlerDeps

  constructor(deps: MoveHandlerDeps) {
    this.#deps = deps
  }

  serve(): void {
    const { calls, inbound, requests, coordinator, journalTransfer, mail } = this.#deps
    calls.serve(reserveCall, (request, member) => inbound.reserve(member, request))
    calls.serve(loadCall, (transfer, member) => inbound.load(member, transfer))
    calls.serve(cancelReservationCall, (id, member) => inbound.cancel(member, id))
    calls.serve(cancelMoveCall, (id, member) => requests.cancel(member, id))
    calls.serve(moveProgressCall, (id, member) => requests.progress(member, id) ?? null)
    calls.serve(checkReturnCall, (definitions) => this.#checkDowngrade(definitions))
    calls.serve(awaitLandingCall, (rootPath) => this.#awaitHandoff(rootPath))
    calls.serve(moveRootCall, (request, member) => requests.move(request, member))
    calls.serve(planMoveCall, (request) => requests.plan(request))
    calls.serve(sampleTrafficCall, (ms) => sampleTraffic(coordinator, ms))
    calls.serve(anonymousRootsCall, () => this.#anonymousRoots())
    calls.serve(recordVersionsCall, (rootPaths) => journalTransfer()?.traces(rootPaths) ?? [])
    calls.serve(sendRecordsCall, (keys, member) => this.#sendRecords([keys].flat(), member))
    calls.serve(handoffMailCall, (message, member) => mail.receive(member, message))
    calls.serve(expectRepliesCall, (introduction, member) =>
      expectReplies(coordinator.rootHost.endpoint, -member, introduction),
    )
  }

  /** Lists the local anonymous roots that are not registered with the council. */
  #anonymousRoots(): AnonymousRoot[] {
    const { coordinator, councilClient, runtime } = this.#deps
    const belongsToNode = (path: string): boolean => {
      const definition = runtime.host.cellAt(path)?.definition
      return definition !== undefined && isBoundToNode(definition)
    }
    return [...coordinator.directory.homes.entries()]
      .filter(
        ({ top: rootPath, order }) =>
          order.number !== undefined &&
          councilClient.facts.home(rootPath) === undefined &&
          !belongsToNode(rootPath),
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
    const { councilClient, journalTransfer } = this.#deps
    const isCurrent = await new Promise<boolean>((resolve) => councilClient.applied.catchUp(resolve))
    const transfer = journalTransfer()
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
    await new Promise<void>((resolve) => this.#deps.councilClient.applied.catchUp(() => resolve()))
    return (await this.#deps.handoff.ended(rootPath))?.toJSON() ?? null
  }
}
