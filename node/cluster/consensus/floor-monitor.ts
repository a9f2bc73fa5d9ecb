// Keeps the cluster's `Redundancy` setting. The leader raises it, and a node with an older compatibility lowers it.
import { rpcMethod, anyInput } from '../../hosting/thread-rpc/rpc-table.ts'
import { behaviourOf } from '../../../runtime/compatibility.ts'
import {
  floorVoters,
  openJournals,
  hasFloor,
  setRedundancy,
  redundancyOf,
} from '../../../runtime/cluster/state/redundancy.ts'
import { isOpen, isTrusted, isVisitor } from '../../../runtime/cluster/state/member.ts'
import { formatLevels } from '../../../runtime/format-level.ts'
import { within, expired } from '../../../runtime/scheduling/timeout.ts'
import type { CouncilClient } from './council-client.ts'
import type { RpcMethod } from '../../hosting/thread-rpc/rpc-table.ts'
import type { ClusterDeps } from '../cluster-deps.ts'

/** Only the leader asks, and a member that stays silent must not keep it from asking again. */
const answerMs = 1_000

export interface FloorContext {
  readonly councilClient: CouncilClient
  readonly member: number
  readonly peerRpc: { readonly extraMethods: Map<string, RpcMethod> }
  call(member: number, method: string, input: unknown): Promise<unknown>
  warn(message: string): void
}

export class FloorMonitor {
  readonly #cluster: FloorContext
  readonly #deps: Pick<ClusterDeps, 'clock' | 'runtime'>
  #isChecking = false

  constructor(cluster: FloorContext, deps: Pick<ClusterDeps, 'clock' | 'runtime'>) {
    this.#cluster = cluster
    this.#deps = deps
    cluster.peerRpc.extraMethods.set(
      'keeps-floor',
      rpcMethod('trusted', anyInput, () => this.#keepsFloor),
    )
  }

  /** Call periodically, which also repeats a failed proposal. */
  async check(): Promise<void> {
    if (this.#isChecking) return
    this.#isChecking = true
    await this.#update().catch(() => undefined)
    this.#isChecking = false
  }

  get #keepsFloor(): boolean {
    return behaviourOf(this.#deps.runtime.host).keepsFloor
  }

  get #isLargeEnough(): boolean {
    const { facts, council } = this.#cluster.councilClient
    return council.voters.length >= floorVoters && openJournals(facts).length >= floorVoters
  }

  async #update(): Promise<void> {
    const { facts, council, proposals } = this.#cluster.councilClient
    const self = facts.member(this.#cluster.member)
    if (self === undefined || !isOpen(self) || facts.formatLevel < formatLevels.redundancy) return
    if (hasFloor(facts)) {
      if (this.#keepsFloor) return
      await proposals.order(setRedundancy('mirrors'))
      this.#cluster.warn(
        `This node's compatibility is below "0.7", so the cluster no longer insists on two disks and three voters`,
      )
    } else if (council.role === 'leader' && this.#isLargeEnough) {
      const wanted = this.#keepsFloor && (await this.#doPeersKeepFloor()) ? 'floor' : 'mirrors'
      if (wanted !== redundancyOf(facts) && this.#isLargeEnough) await proposals.order(setRedundancy(wanted))
    }
  }

  async #doPeersKeepFloor(): Promise<boolean> {
    const cluster = this.#cluster
    const peers = [...cluster.councilClient.facts.members()].filter(
      (one) => one.number !== cluster.member && isTrusted(one) && !isVisitor(one),
    )
    const asked = Promise.all(peers.map(({ number }) => cluster.call(number, 'keeps-floor', null)))
    const answers = await within(this.#deps.clock, { ms: answerMs }, asked)
    return answers !== expired && answers.every((answer) => answer === true)
  }
}
