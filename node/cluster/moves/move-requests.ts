// Handles move and dry-run requests on the source node.
import { MoveTrackers } from './progress.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hosting } from '../../../runtime/cluster/placement/hosting.ts'
import { OutboundMoves } from './outbound.ts'
import { MoveThrottle } from './throttle.ts'
import { checkNodeMove } from './preconditions.ts'
import { failsOver, isClaimedByUntrusted } from '../../../runtime/cluster/state/home.ts'
import { sharedJournalTransfer } from './journal-transfer.ts'
import { perNodeMatcher } from '../roots/per-node.ts'
import type { MoveTracker, TransferProgress } from './progress.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { JournalTransfer } from './journal-transfer.ts'
import type { HomeEntry } from '../../hosting/directory/home-table.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { MoveRequest, MovePlan, NodeMoveResult } from './move-protocol.ts'
import type { OutboundMovesDeps } from './outbound.ts'
import type { PreflightReport } from '../../hosting/root-moves/preflight.ts'

export interface MoveRequestsDeps extends OutboundMovesDeps, Pick<ClusterDeps, 'usage'> {
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  journalTransfer(): JournalTransfer | undefined
  /** Resolves once the root reaches its final thread on the target, or with the fault that prevented it. */
  landed(member: number, rootPath: string): Promise<FaultRecord | null>
  /** Asks a member whether it could downgrade to these definitions. */
  oneWay(member: number, definitions: readonly string[]): Promise<FaultRecord | null>
}

export class MoveRequests {
  readonly #deps: MoveRequestsDeps
  readonly outbound: OutboundMoves
  readonly #throttle: MoveThrottle
  readonly #trackers = new MoveTrackers()

  constructor(deps: MoveRequestsDeps) {
    this.#deps = deps
    this.outbound = new OutboundMoves(deps)
    this.#throttle = new MoveThrottle(deps)
  }

  /** @param by the requesting member @throws {Fault} those of `NodeMoves.move` */
  async move(request: MoveRequest, by: number): Promise<NodeMoveResult> {
    const { order, path, isPaced } = request
    const tracker = this.#trackers.begin(by, order, path)
    const move = (): Promise<NodeMoveResult> => this.#move(request, tracker)
    try {
      return await (isPaced ? this.#throttle.run(move) : move())
    } finally {
      this.#trackers.end(by, order)
    }
  }

  /** @throws {Fault} `actor-unknown` `node-unknown` */
  async plan({ path, node, isWeighed }: MoveRequest): Promise<MovePlan> {
    const entry = this.#deps.coordinator.threadMoves.movable(path)
    const target = this.#targetOf(path, node)
    const survey = await this.#preflight(entry, isWeighed)
    const { actors, messages, bytes, definitions } = survey
    const whyNot = this.#validate(entry, target, survey)?.toJSON() ?? null
    const isNewer = definitions.some((one) => hosting(target.hosts, one) === 'newer')
    const oneWay = whyNot === null && isNewer ? await this.#deps.oneWay(target.number, definitions) : null
    const weight = { actors, messages, bytes, pauseMs: pauseMsOf(bytes) }
    return { path, from: this.#own?.name ?? '', to: target.name, ...weight, whyNot, oneWay }
  }

  /** Cancels a move unless it has committed or finished. */
  cancel(by: number, order: number): void {
    this.#trackers.get(by, order)?.cancel()
  }

  /** Returns a move's progress, or undefined if it has finished. */
  progress(by: number, order: number): TransferProgress | undefined {
    return this.#trackers.get(by, order)?.progress
  }

  async #move(
    { path, node, thread, deadlineMs }: MoveRequest,
    tracker: MoveTracker,
  ): Promise<NodeMoveResult> {
    const { coordinator, clock, landed } = this.#deps
    const entry = coordinator.threadMoves.movable(path)
    const target = this.#targetOf(path, node)
    const own = this.#own
    const ends = { path, from: own?.name ?? '', to: target.name }
    if (target.number === own?.number) {
      const startMs = clock.now()
      const { actors } = thread === null ? { actors: 0 } : await coordinator.move(path, thread, deadlineMs)
      const pausedMs = actors === 0 ? 0 : clock.now() - startMs
      return { ...ends, actors, bytes: 0, pausedMs, stranded: null }
    }
    const survey = await this.#preflight(entry, false)
    const problem = this.#validate(entry, target, survey)
    if (problem !== undefined) throw problem
    const move = { entry, target: target.number, thread, deadlineMs, survey, tracker }
    const stats = await this.outbound.send(move)
    return { ...ends, ...stats, stranded: await landed(target.number, path) }
  }

  #preflight(entry: HomeEntry, isWeighed: boolean): Promise<PreflightReport> {
    return this.#deps.coordinator.call(entry.thread, 'survey', { path: entry.top, isWeighed })
  }

  #validate(entry: HomeEntry, target: Member, survey: PreflightReport): Fault | undefined {
    const transfer = this.#deps.journalTransfer()
    const { top: path, isEntity } = entry
    const home = this.#deps.facts().home(path)
    return checkNodeMove({
      path,
      isEntity,
      // One that is declared to fail over leaves with its state at shutdown.
      isPerNode: home !== undefined && !failsOver(home) && perNodeMatcher(this.#deps.definitions)(home),
      own: this.#own,
      target,
      survey,
      loaded: this.#deps.definitions,
      hasJournalTransfer: transfer !== undefined,
      hasRestrictedRecords:
        transfer === sharedJournalTransfer && home !== undefined && isClaimedByUntrusted(home),
    })
  }

  get #own(): Member | undefined {
    return this.#deps.facts().member(this.#deps.member())
  }

  /** @throws {Fault} `node-unknown` */
  #targetOf(path: string, name: string): Member {
    const facts = this.#deps.facts()
    const found = facts.memberByName(name)
    if (found !== undefined) return found
    const names = [...facts.members()].map((member) => member.name)
    throw new Fault('node-unknown', `Cannot move "${path}" to "${name}": no node is called that`, {
      hint: `Use one of: ${names.slice(0, 10).join(', ')}.`,
    })
  }
}

/** Fixed cost and throughput for estimating the pause. */
const pauseMsMin = 2
const bytesPerMs = 100_000

function pauseMsOf(bytes: number): number {
  return Math.round(pauseMsMin + bytes / bytesPerMs)
}
