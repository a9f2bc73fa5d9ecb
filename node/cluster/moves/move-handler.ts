// Handles the `move-*` RPCs from other nodes.
import { anyInput, numberInput, rpcMethod, rpcTable, textInput } from '../../hosting/thread-rpc/rpc-table.ts'
import type { RpcTable } from '../../hosting/thread-rpc/rpc-table.ts'
import {
  parseReserveRequest,
  parseTransferRequest,
  isStringArray,
  parseMoveRequest,
} from './move-protocol.ts'
import { expectReplies, parseIntroduction } from '../../hosting/root-moves/direct-replies.ts'
import { parseHandoffMessage } from '../../hosting/shard-handoff/handoff-message.ts'
import { isBoundToNode } from './node-bound.ts'
import { checkDowngrade, lowerVersions } from './downgrade-check.ts'
import { notOwnerFault } from '../mirrors/ownership.ts'
import { trafficSampleMsMax, sampleTraffic } from './traffic-sample.ts'
import type { MailTransfer } from '../../hosting/shard-handoff/mail-transfer.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { MoveRequests } from './move-requests.ts'
import type { FaultRecord } from '../../../runtime/fault.ts'
import type { JournalTransfer } from './journal-transfer.ts'
import type { InboundMoves } from './inbound.ts'
import type { ThreadHandoff } from './thread-handoff.ts'
import type { AnonymousRoot } from '../../../runtime/cluster/placement/drain-plan.ts'

/** Maximum anonymous roots in one response. */
export const namelessMax = 10_000

export interface MoveHandlerDeps extends Pick<ClusterDeps, 'coordinator' | 'definitions' | 'runtime'> {
  readonly councilClient: CouncilClient
  readonly mail: MailTransfer
  readonly inbound: InboundMoves
  readonly requests: MoveRequests
  readonly handoff: ThreadHandoff
  journalTransfer(): JournalTransfer | undefined
}

export class MoveHandler {
  readonly methods: RpcTable
  readonly #deps: MoveHandlerDeps

  constructor(deps: MoveHandlerDeps) {
    this.#deps = deps
    const { inbound, requests, coordinator, journalTransfer } = deps
    this.methods = rpcTable({
      'move-book': rpcMethod('any', parseReserveRequest, (request, member) =>
        inbound.reserve(member, request),
      ),
      'move-load': rpcMethod('any', parseTransferRequest, (transfer, member) =>
        inbound.load(member, transfer),
      ),
      'move-cancel': rpcMethod('any', numberInput, (id, member) => inbound.cancel(member, id)),
      'move-recall': rpcMethod('any', numberInput, (id, member) => requests.cancel(member, id)),
      'move-look': rpcMethod('any', numberInput, (id, member) => requests.progress(member, id)),
      'move-return': rpcMethod('any', parseTexts, (definitions) => this.#checkDowngrade(definitions)),
      'move-landed': rpcMethod('any', textInput, (rootPath) => this.#awaitHandoff(rootPath)),
      // These concern roots that the caller does not own.
      'handoff-mail': rpcMethod('trusted', parseHandoffMessage, (message, member) =>
        deps.mail.receive(member, message),
      ),
      'expect-replies': rpcMethod('trusted', parseIntroduction, (introduction, member) =>
        expectReplies(coordinator.rootHost.endpoint, -member, introduction),
      ),
      'move-talk': rpcMethod('trusted', parseSampleMs, (ms) => sampleTraffic(coordinator, ms)),
      'move-nameless': rpcMethod('trusted', anyInput, () => this.nameless()),
      'move-trace': rpcMethod(
        'trusted',
        parseTexts,
        (rootPaths) => journalTransfer()?.traces(rootPaths) ?? [],
      ),
      'move-bequeath': rpcMethod(
        'trusted',
        (input) => parseTexts([input].flat()),
        (keys, member) => this.#sendRecords(keys, member),
      ),
      'move-root': rpcMethod('trusted', parseMoveRequest, (request, member) =>
        requests.move(request, member),
      ),
      'move-plan': rpcMethod('trusted', parseMoveRequest, (request) => requests.plan(request)),
    })
  }

  /** Handles a request of this node itself. Returns undefined if it is malformed. */
  handle(name: string, input: unknown, member: number): unknown {
    const method = this.methods.get(name)
    const request = method?.parse(input)
    return request === undefined ? undefined : (method?.handle(request, member) ?? null)
  }

  /** Lists the local anonymous roots that are not registered with the council. */
  nameless(): AnonymousRoot[] {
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

function parseTexts(input: unknown): readonly string[] | undefined {
  return isStringArray(input) ? input : undefined
}

function parseSampleMs(input: unknown): number | undefined {
  return typeof input === 'number' && input <= trafficSampleMsMax ? Math.max(0, input) : undefined
}
