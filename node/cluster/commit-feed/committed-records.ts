// What live data and cluster-wide event readers ask of a node: which actors have changed, and their records once these
// can no longer be lost. Sequence numbers are without a replica's offset, so they mean the same on every node.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { holdersOf, shardKey, writerOf } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { numberingSpan } from '../../../runtime/contracts/journal.ts'
import { typeIn } from '../mirrors/commit-status/commit-reads.ts'
import type { ClusterFacts, Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { CommitReads } from '../mirrors/commit-status/commit-reads.ts'
import type { Journal, JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

const pageRecords = 256
const pageBytes = 1_048_576

/** The part of a cluster that event readers use. */
export interface EventCluster {
  readonly facts: ClusterFacts
  readonly member: number
  readonly mayAct: boolean
  readonly mirrors?: { readonly reads: CommitReads } | undefined
  isEntity(path: string): boolean
  readonly calls: PeerCalls
}

export type ActorSeq = readonly [id: string, seq: number]

export interface RecordRequest {
  readonly path: string
  /** The first sequence number, the newest snapshot, or the last record. */
  readonly from: number | 'snapshot' | 'last'
}

export interface RecordPage {
  /** At least this record is committed; 0 if the actor has none. */
  readonly lastSeq: number
  /** Only the first can be a snapshot, and only if that was requested. */
  readonly records: readonly JournalRecord[]
}

/** The members whose journals together show every change. */
export function reportingMembers({ facts }: EventCluster): number[] {
  return [...facts.members()].filter(isTrusted).map(({ number }) => number)
}

/** The member that has an actor's authoritative records: 0 during failover, undefined for a terminated actor. */
export function ownerOf(cluster: EventCluster, id: string): number | undefined {
  const home = cluster.facts.under(id)
  if (home !== undefined) return home.member
  const shard = cluster.isEntity(id) ? cluster.facts.shardOf(id) : undefined
  if (shard === undefined) return undefined
  return isReadable(cluster.facts, shard) ? writerOf(shard) : 0
}

/** Whether a shard's writer has all its acknowledged records. */
export function isReadable(facts: ClusterFacts, shard: Shard): boolean {
  const replicas = facts.replicas(shardKey(shard.shard))
  const writer = facts.member(writerOf(shard))
  return holdersOf(replicas).length === 0 || (writer !== undefined && replicas.inSync.includes(writer.name))
}

/** The actors with records from a position on, each with its last. These may be replicas, or unacknowledged. */
export async function changesFrom(
  journal: Journal,
  position: number,
  countMax: number,
): Promise<{ readonly actors: readonly ActorSeq[]; readonly next: number }> {
  const { records, next } = await journal.feed(position, { countMax })
  return { actors: [...new Map(records.filter(hasCommit).map(actorSeq))], next }
}

/**
 * Reads pages for as many of the requests as fit into one response, without activating an actor.
 * @returns undefined if this node is not, or no longer, the owner of them all
 */
export async function readCommitted(
  journal: Journal,
  cluster: EventCluster | undefined,
  requests: readonly RecordRequest[],
): Promise<RecordPage[] | undefined> {
  const ids = requests.map(({ path }) => path)
  const isConfirmed = async (): Promise<boolean> =>
    cluster === undefined ||
    journal.isShared === true ||
    ((await journal.settled?.(ids)) !== false &&
      (await areInheritedCommitted(cluster, ids)) &&
      cluster.mayAct &&
      ids.every((id) => (ownerOf(cluster, id) ?? cluster.member) === cluster.member))
  // A mirror can report a record before it is readable here.
  if (!(await isConfirmed())) return undefined
  const pages: RecordPage[] = []
  const budget = { bytes: pageBytes }
  for (const request of requests) if (budget.bytes >= 0) pages.push(await readPage(journal, request, budget))
  // A record that is not replicated yet could be replaced after a failover.
  return (await isConfirmed()) ? pages : undefined
}

async function areInheritedCommitted({ mirrors }: EventCluster, ids: readonly string[]): Promise<boolean> {
  if (mirrors === undefined) return true
  const waits = Array.from(Map.groupBy(ids, typeIn), ([type, paths]) =>
    mirrors.reads.beforeShowing({ type, paths }),
  )
  return (await Promise.allSettled(waits)).every(({ status }) => status === 'fulfilled')
}

async function readPage(
  journal: Journal,
  { path, from }: RecordRequest,
  budget: { bytes: number },
): Promise<RecordPage> {
  const last = from === 'snapshot' ? await journal.last?.(path) : undefined
  if (last !== undefined && last.kind !== 'commit') {
    const seq = last.seq % numberingSpan
    budget.bytes -= last.body.byteLength
    return { lastSeq: seq, records: [{ ...last, seq }] }
  }
  const head = await journal.head(path)
  if (head === undefined) return { lastSeq: 0, records: [] }
  const offset = head.seq - (head.seq % numberingSpan)
  const start = typeof from === 'number' ? offset + from : from === 'last' ? head.seq : head.snapshotSeq
  const records: JournalRecord[] = []
  for (const record of await journal.read(path, Math.max(1, start), pageRecords)) {
    if (record.kind === 'snapshot') {
      if (from !== 'snapshot') continue
      // A snapshot follows the commit that it covers, and replaces all before it.
      records.length = 0
    }
    // An event feed reads its last record again, and needs a second to advance.
    if (budget.bytes < 0 && records.length > 1) break
    records.push({ ...record, seq: record.seq % numberingSpan })
    budget.bytes -= record.body.byteLength
  }
  return { lastSeq: Math.max(head.seq % numberingSpan, records.at(-1)?.seq ?? 0), records }
}

/** An empty body marks the reset of a replica. */
export function hasCommit({ kind, body }: JournalRecord): boolean {
  return kind !== 'snapshot' && body.byteLength > 0
}

export function actorSeq({ id, seq }: Pick<JournalRecord, 'id' | 'seq'>): ActorSeq {
  return [id, seq % numberingSpan]
}
