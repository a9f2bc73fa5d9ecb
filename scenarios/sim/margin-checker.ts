// Checks what a cluster under a floor could still lose, at the moment when each promise applies. The other checkers see
// only what it has lost. This one watches the journals' own callbacks, and relies on no state of the replication.
import { versionOf, isNewer } from '../../node/cluster/mirrors/resume-point.ts'
import { hasFloor, floorVoters } from '../../runtime/cluster/state/replicas/redundancy.ts'
import { emptyVersion } from '../../node/cluster/mirrors/failover/record-versions.ts'
import type { ReplicaVersion } from '../../node/cluster/mirrors/resume-point.ts'
import type { Journal, Append } from '../../runtime/contracts/journal.ts'
import type { ClusterNode } from '../testing/test-cluster.ts'
import type { Cluster } from '../../node/cluster/cluster.ts'
import type { SplitCopy } from '../../runtime/cluster/state/replicas/replica-set.ts'

export class MarginChecker {
  readonly #flaw: (what: string) => void
  /** By stream and node, the last record that the node's journal has synced. */
  readonly #synced = new Map<string, Map<string, ReplicaVersion>>()
  /** By stream, the last acknowledged record. */
  readonly #acknowledged = new Map<string, ReplicaVersion>()
  readonly #reported = new Set<string>()

  constructor(flaw: (what: string) => void) {
    this.#flaw = flaw
  }

  /** Call with each process's own journal, before it is used. */
  followDisk(node: string, journal: Journal): Journal {
    onAppended(journal, (record) => {
      const nodes = this.#synced.get(record.id) ?? new Map<string, ReplicaVersion>()
      this.#synced.set(record.id, nodes.set(node, versionOf(record)))
    })
    return journal
  }

  follow({ label, node, cluster }: ClusterNode): void {
    const { council, directory } = cluster.councilClient
    const journal = node.runtime.host.durability?.journal
    if (journal !== undefined) onAppended(journal, (record) => this.#checkAcknowledged(cluster, record))
    council.watch({
      changed: () => {
        if (hasFloor(cluster.facts) && council.voters.length < floorVoters)
          this.#report('C-VOTES', `${label} has ${council.voters.length} voters`)
      },
    })
    directory.watch(
      (change) => {
        if (change.type === 'replicas-changed') this.#checkNewSplit(cluster, change.key)
      },
      () => undefined,
    )
  }

  #checkAcknowledged(cluster: Cluster, record: Append): void {
    const unit = cluster.mirrors?.ownership.ofActor(record.id)
    if (unit?.isMirrored !== true || !hasFloor(cluster.facts)) return
    this.#acknowledged.set(record.id, versionOf(record))
    const holders = this.#holdersOf(record.id)
    if (holders.length < 2)
      this.#report(
        'C-COPIES',
        `record ${record.seq} of "${record.id}" was acknowledged from ${holders.join()} alone`,
      )
    this.#checkSplit(cluster.facts.replicas(unit.key).split, record.id)
  }

  /** Only on the unit's owner, since another node may apply the change after the split copy has ended. */
  #checkNewSplit({ facts, mirrors, mayAct }: Cluster, key: string): void {
    const { split } = facts.replicas(key)
    if (split === undefined || !mayAct || mirrors?.ownership.ofKey(key) === undefined) return
    for (const id of this.#acknowledged.keys())
      if (mirrors.ownership.keyOf(id) === key) this.#checkSplit(split, id)
  }

  #checkSplit(split: SplitCopy | undefined, id: string): void {
    if (
      split === undefined ||
      this.#holdersOf(id).some((node) => node === split.former || node === split.substitute)
    )
      return
    this.#report(
      'C-SPLIT',
      `neither ${split.former} nor ${split.substitute} has the last acknowledged record of "${id}"`,
    )
  }

  #holdersOf(id: string): string[] {
    const wanted = this.#acknowledged.get(id) ?? emptyVersion
    return [...(this.#synced.get(id) ?? [])]
      .filter(([, version]) => !isNewer(wanted, version))
      .map(([node]) => node)
  }

  /** One violation of each kind is enough. */
  #report(check: string, what: string): void {
    if (!this.#reported.has(check)) this.#flaw(`${check}: ${what}`)
    this.#reported.add(check)
  }
}

/** Reports each numbered record that the journal confirms, before its writer learns of that. */
function onAppended(journal: Journal, report: (record: Append) => void): void {
  const append = journal.append.bind(journal)
  journal.append = (record, done, written) => {
    const kept = { ...record }
    const confirmed: typeof done = (fault) => {
      if (fault === undefined && kept.kind !== 'snapshot') report(kept)
      done(fault)
    }
    append(record, confirmed, written)
  }
}
