// The public API for named leases and replicated settings.
import { invariant } from '../../../runtime/base/invariant.ts'
import type { Lease } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { CouncilClient } from './council-client.ts'

interface Membership {
  readonly councilClient: CouncilClient
  readonly member: number
}

export interface Leases {
  /**
   * Takes a lease for this node until it releases it or leaves. Returns its epoch, which can serve as a fencing token.
   * @throws {Fault} `lease-taken` `leases-full`
   */
  acquire(name: string): Promise<number>
  /** Does nothing unless this node holds the lease with that epoch. */
  release(name: string, epoch: number): Promise<void>
  /** Reads the local replica, which may lag. */
  get(name: string): Lease | undefined
}

export interface Settings {
  /** @throws {Fault} `settings-full` */
  set(key: string, value: string): Promise<void>
  delete(key: string): Promise<void>
  /** Reads the local replica, which may lag. */
  get(key: string): string | undefined
}

export function leasesOf(cluster: Membership): Leases {
  return {
    async acquire(name) {
      const result = await cluster.councilClient.proposals.order({
        type: 'lease',
        name,
        member: cluster.member,
      })
      invariant(result.type === 'leased', 'A lease command must return an epoch')
      return result.epoch
    },
    async release(name, epoch) {
      await cluster.councilClient.proposals.order({ type: 'unlease', name, member: cluster.member, epoch })
    },
    get: (name) => cluster.councilClient.facts.lease(name),
  }
}

export function settingsOf(cluster: Membership): Settings {
  return {
    async set(key, value) {
      await cluster.councilClient.proposals.order({ type: 'set', key, value })
    },
    async delete(key) {
      await cluster.councilClient.proposals.order({ type: 'set', key })
    },
    get: (key) => cluster.councilClient.facts.setting(key),
  }
}
