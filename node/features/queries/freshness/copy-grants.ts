// On an owner: tells a mirror which types it may read from its own copy, and which records are not committed yet.
import { shardKey } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { groupOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { readLeaseMs } from '../../../cluster/mirrors/in-sync/read-leases.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Mirrors } from '../../../cluster/mirrors/mirrors.ts'
import type { ShardLayout } from './shard-layout.ts'

/** Uncommitted records of one type that an answer lists one by one. */
const listedRecordsMost = 200

/** The reader is in the replica sets of all the owner's shards of these types, and its copies are matched. */
export interface CopyGrant {
  /** Changes with any of those sets and matches, even if the types stay the same. */
  readonly id: string
  /** By type, how the owner indexes it. */
  readonly signatures: readonly (readonly [type: string, signature: string])[]
}

/** A part of a check. */
export interface CopyRequest {
  /** Of the grant that the reader has; empty if it has none. */
  readonly grantId: string
  readonly types: readonly string[]
}

export type RecordName = readonly [path: string, seq: number]

export interface CopyAnswer {
  /** Null if the reader's grant still holds. */
  readonly grant: CopyGrant | null
  /** For each type of the request, its uncommitted records; all others are committed. Null confirms none. */
  readonly uncommitted: readonly (readonly RecordName[] | null)[]
  /** Whether the reader has a read lease on the grant's shards that have records. */
  readonly isLeased: boolean
}

export interface CopyGrantsDeps {
  readonly clock: Clock
  readonly cluster: Cluster
  readonly mirrors: Pick<Mirrors, 'reads' | 'isInSync' | 'matchSoon' | 'grantReadLease'>
  signatureOf(type: string): string
}

interface Computed {
  readonly grant: CopyGrant
  readonly keys: ReadonlySet<string>
  /** Whether a comparison could add types to the grant. */
  readonly lacksMatches: boolean
}

export class CopyGrants {
  readonly #deps: CopyGrantsDeps
  /** By reader. They hold for one index of the council's log, and one version of the matches. */
  #grants = { applied: 0, matches: 0, byReader: new Map<number, Computed>() }

  constructor(deps: CopyGrantsDeps) {
    this.#deps = deps
  }

  /** @param layout one in which this node has vouched for its shards */
  answer(layout: ShardLayout, reader: number, { grantId, types }: CopyRequest): CopyAnswer {
    const { grant, keys, lacksMatches } = this.#grantTo(layout, reader)
    if (lacksMatches) this.#deps.mirrors.matchSoon()
    const uncommitted = types.map((type) => {
      const records = this.#deps.mirrors.reads.inFlight(type)
      if (records.size > listedRecordsMost || grant.signatures.length === 0) return null
      return Array.from(records, ({ id, seq }): RecordName => [id, seq % numberingSpan])
    })
    return { grant: grant.id === grantId ? null : grant, uncommitted, isLeased: this.#lease(reader, keys) }
  }

  #lease(reader: number, keys: ReadonlySet<string>): boolean {
    const { clock, cluster, mirrors } = this.#deps
    const member = cluster.facts.member(reader)
    // A successor may show records that this node never had, so no read lease outlasts this node's own lease.
    const ownUntilMs = cluster.monitorDriver?.failureMonitor.lease.untilMs ?? 0
    if (keys.size === 0 || member?.status !== 'up' || ownUntilMs - clock.now() < readLeaseMs) return false
    return mirrors.grantReadLease(member.name, keys)
  }

  #grantTo(layout: ShardLayout, reader: number): Computed {
    const { cluster, mirrors } = this.#deps
    const [{ applied }, matches] = [cluster.councilClient.council, mirrors.reads.matchVersion]
    if (applied !== this.#grants.applied || matches !== this.#grants.matches)
      this.#grants = { applied, matches, byReader: new Map() }
    const computed = this.#grants.byReader.get(reader) ?? this.#compute(layout, reader)
    this.#grants.byReader.set(reader, computed)
    return computed
  }

  #compute(layout: ShardLayout, reader: number): Computed {
    const { cluster, mirrors, signatureOf } = this.#deps
    const { reads } = mirrors
    const shardsByGroup = Map.groupBy(layout.storedShardsOf(cluster.member), groupOf)
    const signatures: [string, string][] = []
    const granted: string[] = []
    let lacksMatches = false
    for (const [group, types] of Map.groupBy(cluster.facts.shardGroups, ([, number]) => number)) {
      const keys = shardsByGroup.get(group)?.map(shardKey) ?? []
      if (!keys.every((key) => mirrors.isInSync(key, reader))) continue
      const isMatched = keys.every((key) => reads.isMatched(key))
      const extraTypes = new Set(keys.flatMap((key) => [...(reads.extraTypesOf(key, reader) ?? [])]))
      lacksMatches ||= !isMatched || extraTypes.size > 0
      if (!isMatched) continue
      for (const [type] of types) if (!extraTypes.has(type)) signatures.push([type, signatureOf(type)])
      granted.push(...keys)
    }
    const stamps = granted.map((key) => reads.stampOf(key))
    const id = signatures.length === 0 ? '' : digestOf(JSON.stringify([signatures, stamps]))
    return { grant: { id, signatures }, keys: new Set(granted), lacksMatches }
  }
}
