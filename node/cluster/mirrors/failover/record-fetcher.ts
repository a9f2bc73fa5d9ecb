// Brings this node in sync for a unit that it owns, or for a stopped root: from one in-sync mirror, or by merging the
// unverified and split copies.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { notOwnerFault } from '../ownership.ts'
import { recordsUnavailable, recordsUnreachable } from '../../../hosting/thread-rpc/unavailable.ts'
import { scanGroups } from '../list-records.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import {
  holdersOf,
  inSyncMembers,
  missingHolders,
  shardIn,
  splitMembers,
} from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { stoppedEpochOf } from '../../../../runtime/cluster/state/replicas/stopped-roots.ts'
import { findInAncestors } from '../../../../runtime/contracts/path.ts'
import { sendRecordsCall } from '../mirror-calls.ts'
import type { ReplicaUpdate } from '../../../../runtime/cluster/commands/command.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { CommitStatus } from '../commit-status/commit-status.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'
import type { ReplicaQuery } from './replica-query.ts'
import type { ReplicaSet } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import type { ReplicaSets } from '../in-sync/replica-sets.ts'
import type { Unit } from '../ownership.ts'
import type { UpdateQueue } from '../in-sync/update-queue.ts'

/** Attempts to fetch an actor's records from another node. */
export const fetchAttemptsMax = 3
export const fetchRetryMs = 250
/** Delay before shards are merged again after all attempts failed. */
const mergeRetryMs = 2_000

export interface RecordFetcherDeps extends ReplicationContext {
  readonly commitStatus: CommitStatus
  readonly query: ReplicaQuery
  readonly sets: ReplicaSets
  readonly updates: UpdateQueue
  /** The member may no longer send the unit's records. */
  fetchEnded(member: number, key: string): void
  /** Whether no erasure applies to the local records of a root. If one does, it is carried out. */
  isFreeOfErased(rootPath: string): Promise<boolean>
}

/** A unit with its replica set at the start of a fetch. The result counts only if neither has changed. */
type Fetch = Unit & { readonly set: ReplicaSet }

export class RecordFetcher {
  readonly #deps: RecordFetcherDeps
  readonly #running = new Map<string, Promise<void>>()
  /** By unit, the member that may send records now. */
  readonly #sources = new Map<string, number>()
  /** The stopped roots that are being fetched, as they were when that began. */
  readonly #stopped = new Map<string, Pick<ReplicaUpdate, 'epoch' | 'version'>>()
  #isMerging = false

  constructor(deps: RecordFetcherDeps) {
    this.#deps = deps
  }

  sourceOf(key: string): number | undefined {
    return this.#sources.get(key)
  }

  /** The stopped root of an actor whose records the member may send now. */
  stoppedRootOf(source: number, id: string): string | undefined {
    const { facts, ownership } = this.#deps
    if (this.#stopped.size === 0) return undefined
    return findInAncestors(id, (key) => {
      const began = this.#sources.get(key) === source ? this.#stopped.get(key) : undefined
      const isUnchanged =
        began?.version === facts().replicas(key).version &&
        began.epoch === stoppedEpochOf(key, facts().home(key))
      return isUnchanged && ownership.isPartOfStopped(id, key) ? key : undefined
    })
  }

  /**
   * Fetches a stopped root and joins its in-sync set, unless the root or its set changes meanwhile.
   * @throws {Fault} `records-unreachable`
   */
  async copyStopped(key: string, remove: readonly string[]): Promise<void> {
    const { facts, member, updates, isFreeOfErased } = this.#deps
    const [set, epoch] = [facts().replicas(key), stoppedEpochOf(key, facts().home(key))]
    if (epoch === undefined || this.#running.has(key)) return
    const update = { key, epoch, version: set.version, add: [], remove }
    const copy = async (): Promise<void> => {
      for (const source of await this.#sourcesOf({ key, set, member: member() }))
        await this.#pull(source, [key])
      // The source may not have carried out an erasure that this node has finished.
      if (await isFreeOfErased(key)) await updates.submit(update)
    }
    this.#stopped.set(key, update)
    const running = copy().finally(() => {
      this.#stopped.delete(key)
      this.#running.delete(key)
    })
    // A spawn on this node waits for the copy, and then makes its own attempts.
    this.#running.set(
      key,
      running.catch(() => undefined),
    )
    await running
  }

  /**
   * Resolves once this node owns the actor's unit and is in its in-sync set.
   * @throws {Fault} `records-unavailable` `records-unreachable` `journal-fenced`
   */
  async acquire(id: string): Promise<void> {
    const { clock, facts, ownership, sets } = this.#deps
    for (let failures = 0; ;) {
      const unit = ownership.ofActor(id)
      if (unit === undefined) throw notOwnerFault(id)
      if (sets.has(unit.key, unit.member)) return
      const fault = recordsUnavailable(facts(), unit.key, id)
      if (fault !== undefined) throw fault
      try {
        await (this.#running.get(unit.key) ?? this.#start(this.#batchOf(unit.key)))
      } catch (error) {
        if (++failures >= fetchAttemptsMax) throw error
        await pause(clock, fetchRetryMs)
      }
    }
  }

  /** Merges the owned shards that have no live in-sync copy. Their durable entities wait for this. */
  async mergeShards(): Promise<void> {
    const { clock, warn } = this.#deps
    if (this.#isMerging) return
    this.#isMerging = true
    for (let keys = this.#mergeable(); keys.length > 0; keys = this.#mergeable()) {
      const running = keys.flatMap((key) => this.#running.get(key) ?? [])
      try {
        await (running[0] ?? this.#merge(keys))
      } catch (error) {
        if (this.#mergeable().length === 0) break
        warn(`Retrying the merge of ${keys.length} shards: ${describeThrown(error).message}`)
        await pause(clock, mergeRetryMs)
      }
    }
    this.#isMerging = false
  }

  /** All groups count as running from the start, or else each request would begin a scan for its own shard. */
  async #merge(keys: readonly string[]): Promise<void> {
    const { clock, warn } = this.#deps
    const [groups, startMs] = [scanGroups(this.#deps, keys), clock.now()]
    const merges: Promise<void>[] = []
    for (const group of groups) merges.push(this.#start(group, merges.at(-1)))
    // A failure passes down the chain, and the loop reports only the first.
    void merges.at(-1)?.catch(() => undefined)
    for (const [done, merge] of merges.entries()) {
      const leftS = Math.ceil((((clock.now() - startMs) / done) * (groups.length - done)) / 1_000)
      if (groups.length > 1)
        warn(
          `Comparing the unverified copies of ${groups.slice(done).flat().length} shards, whose entities wait for that${done > 0 ? `: about ${leftS} s left` : ''}`,
        )
      await merge
    }
  }

  #mergeable(): string[] {
    const facts = this.#deps.facts()
    return this.#deps.ownership.shardKeys().filter((key) => {
      const set = facts.replicas(key)
      const hasParts = set.unverified.length > 0 || set.split !== undefined
      return hasParts && inSyncMembers(facts, set).length === 0 && missingHolders(facts, set).length === 0
    })
  }

  /** The first durable entity initializes all unused shards, to save a council round trip for each. */
  #batchOf(key: string): string[] {
    const { facts, ownership } = this.#deps
    const isUnused = (one: string): boolean =>
      holdersOf(facts().replicas(one)).length === 0 && !this.#running.has(one)
    return shardIn(key) !== undefined && isUnused(key) ? ownership.shardKeys().filter(isUnused) : [key]
  }

  /** @param previous a fetch that must succeed first */
  #start(keys: readonly string[], previous?: Promise<void>): Promise<void> {
    const { facts, ownership } = this.#deps
    const units = keys.flatMap((key) => ownership.ofKey(key) ?? [])
    const fetches = Array.from(units, (unit) => ({ ...unit, set: facts().replicas(unit.key) }))
    const running = (previous?.then(() => this.#fetch(fetches)) ?? this.#fetch(fetches)).finally(() => {
      for (const key of keys) this.#running.delete(key)
    })
    for (const key of keys) this.#running.set(key, running)
    return running
  }

  async #fetch(fetches: readonly Fetch[]): Promise<void> {
    const { commitStatus, sets, updates } = this.#deps
    const pulls = await Promise.all(
      fetches.map(async (fetch) =>
        (await this.#sourcesOf(fetch)).map((source) => ({ source, key: fetch.key })),
      ),
    )
    // One source at a time, because each compares its copy with the result so far.
    for (const [source, some] of Map.groupBy(pulls.flat(), (pull) => pull.source))
      await this.#pull(
        source,
        some.map(({ key }) => key),
      )
    const submitted = fetches.map((fetch) => {
      const { key, epoch, set } = fetch
      // An unused shard has no records, so the mirrors are in sync already.
      const isUnused = shardIn(key) !== undefined && holdersOf(set).length === 0
      const add = isUnused ? sets.mirrorsOf(fetch) : []
      if (isUnused) commitStatus.apply(key, { type: 'has-none', unit: fetch })
      return updates.submit({ key, epoch, version: set.version, add, remove: [] })
    })
    await Promise.all(submitted)
  }

  async #sourcesOf({ key, set, member }: Pick<Fetch, 'key' | 'set' | 'member'>): Promise<Member[]> {
    const facts = this.#deps.facts()
    const [missing] = missingHolders(facts, set)
    // A holder can leave while this fetch waits for its turn.
    if (missing !== undefined) throw recordsUnreachable(key, missing)
    const inSync = inSyncMembers(facts, set)
    if (inSync.length > 0)
      return inSync.toSorted((a, b) => Number(isTrusted(b)) - Number(isTrusted(a))).slice(0, 1)
    if (holdersOf(set).length > 0 || shardIn(key) !== undefined) {
      const unverified = set.unverified.flatMap((node) => facts.replicaMember(node) ?? [])
      return [...new Set([...unverified, ...splitMembers(facts, set)])].filter(
        ({ number }) => number !== member,
      )
    }
    const latest = await this.#deps.query.findLatest(key)
    return latest === undefined ? [] : [latest]
  }

  /** @param keys one root, or any number of shards */
  async #pull(source: Member, keys: readonly string[]): Promise<void> {
    const { calls, fetchEnded } = this.#deps
    const [first = ''] = keys
    if (!isTrusted(source)) throw recordsUnreachable(first, source.name)
    for (const key of keys) this.#sources.set(key, source.number)
    try {
      await calls.ask(source.number, sendRecordsCall, shardIn(first) === undefined ? first : keys)
    } catch (error) {
      throw recordsUnreachable(first, source.name, error)
    } finally {
      for (const key of keys) {
        this.#sources.delete(key)
        fetchEnded(source.number, key)
      }
    }
  }
}
