// Raises the cluster's `Redundancy` setting once the cluster is large enough. Only the leader does so.
import {
  floorVoters,
  openJournals,
  hasFloor,
  setRedundancy,
} from '../../../runtime/cluster/state/replicas/redundancy.ts'
import { isOpen } from '../../../runtime/cluster/state/member.ts'
import type { CouncilClient } from './council-client.ts'

export interface FloorContext {
  readonly councilClient: CouncilClient
  readonly member: number
}

export class FloorMonitor {
  readonly #cluster: FloorContext
  #isChecking = false

  constructor(cluster: FloorContext) {
    this.#cluster = cluster
  }

  /** Call periodically, which also repeats a failed proposal. */
  async check(): Promise<void> {
    if (this.#isChecking) return
    this.#isChecking = true
    await this.#update().catch(() => undefined)
    this.#isChecking = false
  }

  get #isLargeEnough(): boolean {
    const { facts, council } = this.#cluster.councilClient
    return council.voters.length >= floorVoters && openJournals(facts).length >= floorVoters
  }

  async #update(): Promise<void> {
    const { facts, council, proposals } = this.#cluster.councilClient
    const self = facts.member(this.#cluster.member)
    if (self === undefined || !isOpen(self) || hasFloor(facts)) return
    if (council.role === 'leader' && this.#isLargeEnough) await proposals.order(setRedundancy('floor'))
  }
}
