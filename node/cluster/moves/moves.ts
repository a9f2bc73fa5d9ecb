// The API for moving roots between nodes. Any node can request a move.
import { MoveRequests } from './move-requests.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { observeMove } from './observe-move.ts'
import { InboundMoves } from './inbound.ts'
import { ThreadHandoff } from './thread-handoff.ts'
import { moveDeadlineMsDefault } from '../../hosting/root-moves/thread/thread-moves.ts'
import { MoveHandler } from './move-handler.ts'
import { mapConcurrent } from './map-concurrent.ts'
import { isOpen } from '../../../runtime/cluster/state/member.ts'
import { moveCancelled } from '../../hosting/root-moves/root-move.ts'
import { threadEpochs } from '../../hosting/directory/cluster-directory.ts'
import { withTimeout } from '../../../runtime/time/timeout.ts'
import {
  anonymousRootsCall,
  awaitLandingCall,
  cancelMoveCall,
  checkReturnCall,
  moveProgressCall,
  moveRootCall,
  planMoveCall,
  sampleTrafficCall,
} from './move-calls.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { MailTransfer } from '../../hosting/shard-handoff/mail-transfer.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { ObserveMoveOptions } from './observe-move.ts'
import type { JournalTransfer } from './journal-transfer.ts'
import type { AnonymousRoot } from '../../../runtime/cluster/placement/drain-plan.ts'
import type { MovePlan, MoveRequest, NodeMoveResult } from './move-protocol.ts'
import type { Visit } from '../membership/visit.ts'
import type { TrafficSample } from '../../../runtime/cluster/placement/affinity-plan.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'
import type { PeerCall } from '../peer-calls/peer-call.ts'

/** Default concurrency of `moveAll`. */
export const movesAtOnceDefault = 16

export interface NodeMovesDeps extends Pick<
  ClusterDeps,
  'coordinator' | 'definitions' | 'clock' | 'usage' | 'failpoint' | 'runtime'
> {
  readonly councilClient: CouncilClient
  readonly calls: PeerCalls
  readonly mail: MailTransfer
  readonly visit: Visit | undefined
  member(): number
  isLeaving(): boolean
}

/** Time allowed for a traffic sample's response, beyond the sampling period. */
const sampleGraceMs = 3_000

/** Attempts to locate a root's owner. */
const ownerTriesMax = 3

export interface MoveTarget {
  /** The name of a node. */
  readonly node: string
  /** Thread slot on the target, 0 for the main thread. Default: the least loaded. */
  readonly thread?: number | undefined
  /** How long to wait for running handlers before aborting, in milliseconds; default 5,000. */
  readonly deadlineMs?: number | undefined
}

export interface MoveAllOptions {
  /** Default `movesAtOnceDefault`. */
  readonly atOnceMax?: number
  /** Disables throttling, for a source that is shutting down. */
  readonly isUrgent?: boolean
  readonly signal?: CancelSignal
}

/** One result of `moveAll`. */
export type MoveEnd = { readonly path: string } & (
  | { readonly moved: NodeMoveResult; readonly fault?: undefined }
  | { readonly moved?: undefined; readonly fault: Fault }
)

export class NodeMoves {
  /** Transfers journal records. Durable actors cannot move while this is unset. */
  journalTransfer: JournalTransfer | undefined = undefined
  readonly #deps: NodeMovesDeps
  readonly #inbound: InboundMoves
  readonly #requests: MoveRequests
  readonly #handoff: ThreadHandoff
  #lastRequestId = 0
  #isClosed = false

  constructor(deps: NodeMovesDeps) {
    this.#deps = deps
    const { calls, councilClient, coordinator } = deps
    this.#handoff = new ThreadHandoff(deps)
    this.#inbound = new InboundMoves({
      ...deps,
      facts: () => councilClient.facts,
      landed: (entry, landing) => this.#handoff.handOff(entry, landing),
    })
    this.#requests = new MoveRequests({
      ...deps,
      facts: () => councilClient.facts,
      propose: (command) => councilClient.proposals.propose(command),
      isClosed: () => this.#isClosed,
      journalTransfer: () => this.journalTransfer,
      claim: async (entry) => {
        const epoch = await (coordinator.directory.clusterDirectory?.claim(entry.order) ?? 0)
        entry.claimed = epoch / threadEpochs
        return entry.claimed
      },
      landed: (to, rootPath) =>
        // The move has committed even if the target does not respond.
        calls.ask(to, awaitLandingCall, rootPath).catch(() => null),
      oneWay: (to, hosted) =>
        calls
          .ask(to, checkReturnCall, hosted)
          .catch((error: unknown) =>
            Fault.wrap(error, 'node-lost', 'Cannot check whether the move is reversible').toJSON(),
          ),
    })
    new MoveHandler({
      ...deps,
      inbound: this.#inbound,
      requests: this.#requests,
      handoff: this.#handoff,
      journalTransfer: () => this.journalTransfer,
    }).serve()
    // Must precede the listeners that start lookups, so that those find the root.
    councilClient.directory.watch(
      (change) => {
        if (change.type === 'home-changed') this.#inbound.homeChanged(change.top)
        else if (change.type === 'member-ended') this.#inbound.recheckAll()
      },
      () => this.#inbound.recheckAll(),
    )
  }

  /** Incoming roots left on the main thread by a failed handoff. */
  get stranded(): number {
    return this.#handoff.stranded
  }

  /** Number of reservations on this node. */
  get arriving(): number {
    return this.#inbound.count
  }

  /**
   * Moves a root and its descendants from any node to another, under live traffic.
   * @param following its signal cancels the move until the council commits it, with the fault `move-given-up`
   * @throws {Fault} `move-refused` `state-unmovable` `move-busy` `node-unknown` `node-draining`
   * `definition-unhosted` the root stays where it is
   * @throws {Fault} `actor-unknown` · `node-lost` the outcome is unknown; check "homes"
   */
  async move(path: string, target: MoveTarget, following: ObserveMoveOptions = {}): Promise<NodeMoveResult> {
    const request = requestOf(path, target)
    const { signal, progress } = following
    if (signal === undefined && progress === undefined) return await this.#move(request)
    if (signal?.aborted === true) throw moveCancelled(path)
    const { calls, clock } = this.#deps
    const order = ++this.#lastRequestId
    return await observeMove(this.#move({ ...request, order }), following, {
      clock,
      cancel: () => void calls.ask(this.#ownerOf(path), cancelMoveCall, order).catch(() => null),
      poll: async () =>
        (await calls.ask(this.#ownerOf(path), moveProgressCall, order).catch(() => null)) ?? undefined,
    })
  }

  /**
   * Performs a dry run of a move.
   * @param options.isWeighed false skips measuring the data, which is slow for large states; default true
   * @throws {Fault} `actor-unknown` `node-unknown`
   */
  async plan(
    path: string,
    target: MoveTarget,
    { isWeighed = true }: { readonly isWeighed?: boolean } = {},
  ): Promise<MovePlan> {
    const request = { ...requestOf(path, target), isWeighed }
    return await this.#atOwner(planMoveCall, request)
  }

  /**
   * Moves many roots concurrently, throttled on busy nodes. Each move succeeds or fails independently.
   * @param to one target, or a function that picks one per root
   * @returns results in completion order. Ending the iteration or aborting starts no more moves; those in flight
   * continue
   */
  moveAll(
    paths: Iterable<string>,
    to: MoveTarget | ((path: string) => MoveTarget),
    options: MoveAllOptions = {},
  ): AsyncGenerator<MoveEnd, void, undefined> {
    const { atOnceMax = movesAtOnceDefault, isUrgent = false, signal } = options
    const one = async (path: string): Promise<MoveEnd> => {
      try {
        const request = requestOf(path, typeof to === 'function' ? to(path) : to)
        return { path, moved: await this.#move({ ...request, isPaced: !isUrgent }) }
      } catch (error) {
        return { path, fault: Fault.wrap(error, 'move-failed', `Cannot move "${path}"`) }
      }
    }
    return mapConcurrent(paths, one, { atOnceMax, isOver: () => signal?.aborted === true })
  }

  /** Samples message traffic on all trusted members, by member number. Unresponsive members are omitted. */
  async talks(overMs: number): Promise<Map<number, TrafficSample>> {
    const { calls, councilClient, coordinator } = this.#deps
    const { host } = coordinator.rootHost.endpoint.runtime
    const asked = [...councilClient.facts.members()].filter(isOpen)
    const answers = asked.map(async ({ number }) => {
      const sample = calls.ask(number, sampleTrafficCall, overMs)
      return [number, await withTimeout(host, overMs + sampleGraceMs, sample)] as const
    })
    const ends = await Promise.allSettled(answers)
    return new Map(ends.flatMap((end) => (end.status === 'fulfilled' ? [end.value] : [])))
  }

  /** Lists a member's unregistered anonymous roots; empty if it does not respond. */
  async nameless(member: number): Promise<readonly AnonymousRoot[]> {
    return await this.#deps.calls.ask(member, anonymousRootsCall, null).catch(() => [])
  }

  /** Lists the anonymous roots of all trusted members that are up, by member number. */
  async allNameless(): Promise<Map<number, readonly AnonymousRoot[]>> {
    const { facts } = this.#deps.councilClient
    const asked = [...facts.members()].filter(isOpen)
    return new Map(
      await Promise.all(asked.map(async ({ number }) => [number, await this.nameless(number)] as const)),
    )
  }

  /** Discards incoming moves after removal or at shutdown. */
  forget(): void {
    this.#inbound.clear()
  }

  /** Ends the moves at shutdown. The council still decides those that it was asked to commit. */
  close(): void {
    this.#isClosed = true
    this.#requests.outbound.cancelTransfers()
    this.forget()
  }

  /** Runs a request on the root's owner, retrying if the owner has changed. */
  async #atOwner<T>(call: PeerCall<MoveRequest, T>, request: MoveRequest): Promise<T> {
    const { applied } = this.#deps.councilClient
    for (let tries = 1; ; tries++) {
      try {
        return await this.#deps.calls.ask(this.#ownerOf(request.path), call, request)
      } catch (fault) {
        if (!Fault.is(fault) || fault.code !== 'actor-unknown' || tries === ownerTriesMax) throw fault
      }
      // The root may have just been spawned or moved.
      await new Promise<void>((resolve) => applied.catchUp(() => resolve()))
    }
  }

  async #move(request: MoveRequest): Promise<NodeMoveResult> {
    const { councilClient } = this.#deps
    const moved = await this.#atOwner(moveRootCall, request)
    // The owner's response can overtake the commit, and the caller would then still see the old home.
    const { facts, applied } = councilClient
    if (facts.member(facts.under(request.path)?.member ?? 0)?.name === moved.from && moved.from !== moved.to)
      await new Promise<void>((resolve) => applied.catchUp(() => resolve()))
    return moved
  }

  /** The root's owner. This node answers for a root that has none. */
  #ownerOf(path: string): number {
    const { coordinator, councilClient, member } = this.#deps
    if (coordinator.directory.homes.under(path) !== undefined) return member()
    const origin = path.includes('$')
      ? councilClient.facts.memberByName(path.split('/', 1)[0] ?? '')
      : undefined
    const owner = councilClient.facts.under(path)?.member ?? origin?.number ?? 0
    return owner === 0 ? member() : owner
  }
}

function requestOf(
  path: string,
  { node, thread, deadlineMs = moveDeadlineMsDefault }: MoveTarget,
): MoveRequest {
  return { path, node, thread: thread ?? null, deadlineMs, isPaced: false, isWeighed: true, order: 0 }
}
