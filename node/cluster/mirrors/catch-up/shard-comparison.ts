// Makes a peer's copies of some shards equal to the owner's, and records a new baseline for them:
//
// 1. Wait until both nodes have stored the records of earlier owners, and note the tips of both logs.
// 2. List the streams that either node has logged since the previous baseline, or all streams if there is none.
// 3. Transfer each stream whose last records differ.
// 4. Commit the tips of step 1, for the shards whose records before them are committed.
//
// A stream without a record from those tips on has not changed since step 1. So it was either equal at the previous
// baseline, or found equal in step 3. The owner's writes in flight need no care: they land after a tip, and are compared
// next time.
import { endMark, listStreams, markOf, unknownMark } from './stream-listing.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { shardIn } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { transferAll, transfersAtOnceMax } from '../transfer-records.ts'
import { scanGroups } from '../list-records.ts'
import { notOwnerFault } from '../ownership.ts'
import { watchCommits } from '../commit-status/committed-shards.ts'
import { listStreamsCall } from '../mirror-calls.ts'
import type { CommittedShardsDeps } from '../commit-status/committed-shards.ts'
import type { Listing, StreamPage } from './stream-listing.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { ReplicatorPool } from '../replicator-pool.ts'
import type { PeerCall } from '../../peer-calls/peer-call.ts'

/** Streams that wait in memory for the other log's record, before they are looked up one by one. */
const unmatchedMax = 20_000
const listingMsMax = 15_000

export interface ComparisonDeps extends CommittedShardsDeps {
  readonly pool: ReplicatorPool
}

export interface ComparisonRequest {
  readonly peer: number
  readonly keys: readonly string[]
  /** False once the shard's copy is no longer needed. */
  isWanted(key: string): boolean
  /** Called for each stream that was looked up or transferred. */
  visited(): void
}

/** The marks of a stream's last records that each log has shown. */
interface Marks {
  readonly own?: string
  readonly peer?: string
}

export class ShardComparison {
  /** By shard, why its copy is incomplete. */
  readonly failures: Map<string, unknown> = new Map()
  /**
   * By shard, a stream that only the peer has, such as an unacknowledged first record. The peer may serve it after a
   * failover, so the baseline must stay before it.
   */
  readonly extraStreams: Map<string, string> = new Map()
  /** By shard, the types of all such streams. */
  readonly extraTypes: Map<string, Set<string>> = new Map()
  readonly #deps: ComparisonDeps
  readonly #request: ComparisonRequest

  constructor(deps: ComparisonDeps, request: ComparisonRequest) {
    this.#deps = deps
    this.#request = request
  }

  /** @throws {Fault} if a listing fails, and with it all shards */
  async run(): Promise<void> {
    const { commitStatus, facts, journal, member, ownership, propose } = this.#deps
    const { keys, peer } = this.#request
    const epochs = keys.map((key) => [key, ownership.ofKey(key)?.epoch ?? 0] as const)
    await commitStatus.late.ended(epochs)
    const owner = { member: member(), position: journal.tip }
    const shards = epochs.map(([key, epoch]) => ({ key, epoch, version: facts().replicas(key).version }))
    const units = keys.flatMap((key) => ownership.ofKey(key) ?? [])
    const { tip: position } = await this.#list('peer', { type: 'tip', epochs })
    const committedShards = watchCommits(this.#deps, keys, peer)
    if (!(await this.#visitChanged())) {
      await this.#visitAll('peer')
      await this.#visitAll('own')
    }
    const committed = await committedShards()
    const { tip: reached } = await this.#list('peer', { type: 'tip' })
    const isEqual = ({ key }: { readonly key: string }): boolean =>
      this.#isActive(key) && !this.extraStreams.has(key)
    for (const unit of units.filter(isEqual)) commitStatus.apply(unit.key, { type: 'compared', unit, peer })
    const equal = shards.filter((shard) => isEqual(shard) && committed.has(shard.key))
    if (equal.length === 0) return
    // The copy does not wait for this. If it fails, the previous baseline still holds.
    propose({
      type: 'baselines',
      owner: { ...owner, reached: journal.tip },
      peer: { member: peer, position, reached },
      shards: equal,
    }).catch(() => undefined)
  }

  /** @returns false if all streams must be compared */
  async #visitChanged(): Promise<boolean> {
    const { keys, peer } = this.#request
    const baselines = keys.flatMap((key) => baselineWith(this.#deps, key, peer) ?? [])
    if (baselines.length < keys.length) return false
    const listings = new Map<keyof Marks, Listing>()
    for (const side of ['peer', 'own'] as const) {
      const since = baselines.map((baseline) => baseline[side])
      listings.set(side, { type: 'changed', keys, since, from: Math.min(...since) })
    }
    const unmatched = new Map<string, Marks>()
    const listed = { own: 0, peer: 0 }
    while (listings.size > 0 && this.#hasActive()) {
      // One log may have far more records of other shards. Reading the one that is behind keeps the two in step.
      const [side, listing] = [...listings].reduce((a, b) => (listed[b[0]] < listed[a[0]] ? b : a))
      const { streams, next } = await this.#list(side, listing)
      if (next === 'unreadable') return false
      if (next === 'end') listings.delete(side)
      else listings.set(side, next)
      listed[side] += streams.length
      for (const [id, mark] of streams) {
        const marks = { ...unmatched.get(id), [side]: mark }
        if (marks.own === marks.peer) unmatched.delete(id)
        else unmatched.set(id, marks)
      }
      if (listings.size > 0 && unmatched.size < unmatchedMax) continue
      await this.#visit([...unmatched], (id, marks) => this.#reconcile(id, marks.peer))
      unmatched.clear()
    }
    return true
  }

  async #visitAll(side: keyof Marks): Promise<void> {
    let next: StreamPage['next'] = { type: 'all', keys: this.#request.keys, after: '' }
    while (typeof next === 'object' && this.#hasActive()) {
      const page = await this.#list(side, next)
      await this.#visit(page.streams, async (id, mark) => {
        if (side === 'own') await this.#transfer(id)
        else await this.#ownSeqOf(id, mark)
      })
      next = page.next
    }
  }

  async #visit<T>(
    streams: readonly (readonly [string, T])[],
    visit: (id: string, value: T) => Promise<void>,
  ): Promise<void> {
    for (let from = 0; from < streams.length; from += transfersAtOnceMax) {
      const batch = streams.slice(from, from + transfersAtOnceMax).map(async ([id, value]) => {
        const key = this.#deps.ownership.keyOf(id) ?? ''
        if (!this.#isActive(key)) return
        try {
          await visit(id, value)
          this.#request.visited()
        } catch (error) {
          this.failures.set(key, error)
        }
      })
      await Promise.all(batch)
    }
  }

  async #reconcile(id: string, peerMark: string = unknownMark): Promise<void> {
    if (peerMark !== unknownMark) {
      const seq = await this.#ownSeqOf(id, peerMark)
      if (seq === 0) return
      // The transfer reports a damaged record, and has it replaced.
      const [last] = await this.#deps.journal.read(id, seq, 1).catch(() => [])
      if (last !== undefined && markOf(last) === peerMark) return
    }
    await this.#transfer(id)
  }

  /** The last number of a stream that the peer has. Notes the stream as an extra one if that is 0. */
  async #ownSeqOf(id: string, peerMark: string): Promise<number> {
    const { journal, ownership } = this.#deps
    const { seq = 0 } = (await journal.head(id)) ?? {}
    if (seq > 0 || peerMark.endsWith(endMark)) return seq
    const key = ownership.keyOf(id) ?? ''
    this.extraStreams.set(key, id)
    this.extraTypes.set(key, (this.extraTypes.get(key) ?? new Set<string>()).add(id.split('/', 1).join()))
    return 0
  }

  #transfer(id: string): Promise<void> {
    return transferAll(this.#deps.pool.to(this.#request.peer), [id], this.#deps.clock)
  }

  async #list(side: keyof Marks, listing: Listing): Promise<StreamPage> {
    if (side === 'own') return await listStreams(this.#deps, listing)
    return await callInTime(this.#deps, this.#request.peer, listStreamsCall, listing)
  }

  #hasActive(): boolean {
    return this.#request.keys.some((key) => this.#isActive(key))
  }

  /** A shard that was skipped once stays inactive, so that it gets no baseline. */
  #isActive(key: string): boolean {
    if (!this.failures.has(key) && (this.#deps.isClosed() || !this.#request.isWanted(key)))
      this.failures.set(key, notOwnerFault(key))
    return !this.failures.has(key)
  }
}

/** Asks a peer about its records. @throws {Fault} `copies-refused` `node-lost` */
export async function callInTime<Request, Reply>(
  { clock, calls }: ReplicationContext,
  peer: number,
  call: PeerCall<Request, Reply>,
  request: NoInfer<Request>,
): Promise<Reply> {
  const answer = await within(clock, { ms: listingMsMax }, calls.ask(peer, call, request))
  if (answer !== expired) return answer
  throw new Fault(
    'copies-refused',
    `Cannot list another node's records: no response for ${listingMsMax} ms`,
    {
      hint: 'Check its disk and its link with "doctor".',
    },
  )
}

/** This node's and the peer's position in their baseline of a shard. */
export function baselineWith(
  { facts, member }: Pick<ReplicationContext, 'facts' | 'member'>,
  key: string,
  other: number,
): Readonly<Record<keyof Marks, number>> | undefined {
  const [ownName = '', peerName = ''] = [member(), other].map((number) => facts().member(number)?.name)
  const own = facts().baselineOf(shardIn(key) ?? -1, ownName, peerName)
  const peer = facts().baselineOf(shardIn(key) ?? -1, peerName, ownName)
  return own === undefined || peer === undefined ? undefined : { own, peer }
}

/**
 * Splits shards into those that are compared together. One scan of the log serves all that have a baseline. The others
 * need a scan of the index for each group.
 */
export function comparisonGroups(deps: ComparisonDeps, keys: readonly string[], peer: number): string[][] {
  const { known = [], unknown = [] } = Object.groupBy(keys, (key) =>
    baselineWith(deps, key, peer) === undefined ? 'unknown' : 'known',
  )
  return [known, ...scanGroups(deps, unknown)].filter(({ length }) => length > 0)
}
