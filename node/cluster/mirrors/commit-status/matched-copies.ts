// Remembers which in-sync copies of this node's shards are known to equal its own, apart from the writes in flight.
//
// Being in sync only means that a copy lacks no acknowledged record. After a failover or a failed append, either node may
// also have a record that was never acknowledged. A comparison removes such differences, and its result holds until the
// shard's epoch or replica set changes, or another append fails.
import { inSyncMembers } from '../../../../runtime/cluster/state/replica-set.ts'
import type { ReplicationContext } from '../replication-context.ts'

interface Match {
  readonly stamp: string
  /** The types of the streams that only the peer has. A comparison cannot remove those. */
  readonly extraTypes: ReadonlySet<string>
}

export class MatchedCopies {
  /** Rises whenever a copy is matched, or an append fails. */
  version = 0
  readonly #deps: Pick<ReplicationContext, 'facts' | 'ownership'>
  /** By shard key and by peer. */
  readonly #matches = new Map<string, Map<number, Match>>()
  /** By shard key, the number of appends that failed after a replica may have received them. */
  readonly #failures = new Map<string, number>()

  constructor(deps: Pick<ReplicationContext, 'facts' | 'ownership'>) {
    this.#deps = deps
  }

  /** Changes whenever the copies of a shard may have come to differ. */
  stampOf(key: string): string {
    const { member = 0, epoch = 0 } = this.#deps.ownership.ofKey(key) ?? {}
    return `${member} ${epoch} ${this.#deps.facts().replicas(key).version} ${this.#failures.get(key) ?? 0}`
  }

  /** @param stamp the shard's stamp from before the comparison */
  compared(key: string, peer: number, stamp: string, extraTypes: ReadonlySet<string>): void {
    const matches = this.#matches.get(key) ?? new Map<number, Match>()
    for (const [other, match] of matches) if (match.stamp !== stamp) matches.delete(other)
    this.#matches.set(key, matches.set(peer, { stamp, extraTypes }))
    this.version++
  }

  appendFailed(key: string): void {
    this.#failures.set(key, (this.#failures.get(key) ?? 0) + 1)
    this.version++
  }

  /** The types in which the peer's copy may differ. Undefined if it is not matched, so that any type may. */
  extraTypesOf(key: string, peer: number): ReadonlySet<string> | undefined {
    const match = this.#matches.get(key)?.get(peer)
    return match?.stamp === this.stampOf(key) ? match.extraTypes : undefined
  }

  /** Whether every in-sync replica is matched. Only then do all of them have a record that one of them shows. */
  isMatched(key: string): boolean {
    const facts = this.#deps.facts()
    const owner = this.#deps.ownership.ofKey(key)?.member
    const replicas = facts.replicas(key)
    const members = inSyncMembers(facts, replicas)
    return (
      members.length === replicas.inSync.length &&
      members.every(({ number }) => number === owner || this.extraTypesOf(key, number) !== undefined)
    )
  }
}
