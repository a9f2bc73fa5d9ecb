// The replica sets of all roots and shards, and the journals that they refer to.
import { noReplicas } from './replica-set.ts'
import type { Member } from '../member.ts'
import type { MemberTable } from '../member-table.ts'
import type { NodeJournal, ReplicaFacts, ReplicaSet } from './replica-set.ts'

/** Stopped roots whose replicas are remembered. An older one is respawned from the newest copy on a live node. */
export const stoppedRootsMax = 100_000

export class ReplicaTable implements ReplicaFacts {
  readonly journals: Map<string, NodeJournal> = new Map()
  /** Stopped roots that have a set, oldest first. */
  readonly stopped: Set<string> = new Set()
  /** Those of them that had opted out of replication in their last run. */
  readonly unmirrored: Set<string> = new Set()
  readonly #sets = new Map<string, ReplicaSet>()
  readonly #members: MemberTable

  constructor(members: MemberTable) {
    this.#members = members
  }

  replicas(key: string): ReplicaSet {
    return this.#sets.get(key) ?? noReplicas
  }

  replicaSets(): Iterable<readonly [key: string, set: ReplicaSet]> {
    return this.#sets.entries()
  }

  journalOf(node: string): NodeJournal | undefined {
    return this.journals.get(node)
  }

  replicaMember(node: string): Member | undefined {
    return this.#members.get(this.journals.get(node)?.member ?? 0)
  }

  put(key: string, set: ReplicaSet): void {
    this.#sets.set(key, set)
  }

  delete(key: string): void {
    this.rootStarted(key)
    this.#sets.delete(key)
  }

  rootStarted(rootPath: string): void {
    this.stopped.delete(rootPath)
    this.unmirrored.delete(rootPath)
  }

  /** The set is kept, because a root that is spawned under the same name continues from the same records. */
  rootStopped(rootPath: string, isUnmirrored: boolean): void {
    if (!this.#sets.has(rootPath)) return
    this.stopped.add(rootPath)
    if (isUnmirrored) this.unmirrored.add(rootPath)
    if (this.stopped.size <= stoppedRootsMax) return
    const [oldest = ''] = this.stopped
    this.delete(oldest)
  }
}
