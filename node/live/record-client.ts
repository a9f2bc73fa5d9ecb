// Fetches an entity's committed records from the node that owns them.
import { durabilityOf, liveUnavailable } from './live-node.ts'
import { holdersOf, shardKey } from '../../runtime/cluster/state/replica-set.ts'
import { ownerOf } from '../projections/committed-records.ts'
import { thisNode } from './change-monitor.ts'
import type { ChangeMonitor } from './change-monitor.ts'
import type { LiveNode } from './live-node.ts'
import type { RecordPage, RecordRequest } from '../projections/committed-records.ts'

/** Bytes of one type's records that a lone node keeps for reads. */
const cachedBytesMost = 8_388_608
const overheadBytes = 400

/** The current records of some entities, which are valid until their type is written. */
interface CachedType {
  readonly end: number
  readonly pages: Map<string, RecordPage>
  bytes: number
}

export class RecordClient {
  readonly #node: LiveNode
  readonly #monitor: ChangeMonitor
  /** Reads that have not started yet, which any number of callers can share. */
  readonly #queued = new Map<string, Promise<RecordPage>>()
  readonly #cached = new Map<string, CachedType>()

  constructor(node: LiveNode, monitor: ChangeMonitor) {
    this.#node = node
    this.#monitor = monitor
  }

  /** The page reflects every write that was acknowledged before the call. @throws {Fault} those of `readCommitted` */
  async read(request: RecordRequest): Promise<RecordPage> {
    const cache = this.#cacheFor(request)
    const known = cache?.pages.get(request.path)
    if (known !== undefined) return copyOf(known)
    const page = await this.#readShared(request)
    if (cache === undefined || cache.pages.has(request.path)) return page
    cache.bytes += page.records.reduce(
      (sum, { body }) => sum + body.byteLength + overheadBytes,
      overheadBytes,
    )
    if (cache.bytes <= cachedBytesMost) cache.pages.set(request.path, copyOf(page))
    return page
  }

  #cacheFor({ path, from }: RecordRequest): CachedType | undefined {
    if (from !== 'snapshot' || this.#node.cluster !== undefined) return undefined
    const { journal } = durabilityOf(this.#node)
    const type = path.slice(0, path.indexOf('/'))
    const end = journal.endOf?.(type) ?? Infinity
    // A write that is under way will become visible without changing the end again.
    if (end > journal.tip) return undefined
    const cache = this.#cached.get(type)
    if (cache?.end !== end || cache.bytes > cachedBytesMost)
      this.#cached.set(type, { end, pages: new Map(), bytes: 0 })
    return this.#cached.get(type)
  }

  #readShared(request: RecordRequest): Promise<RecordPage> {
    const key = `${request.from} ${request.path}`
    const page =
      this.#queued.get(key) ??
      new Promise<void>((resolve) => this.#node.runtime.host.clock.later(resolve)).then(() => {
        this.#queued.delete(key)
        return this.#fetch(request)
      })
    this.#queued.set(key, page)
    return page
  }

  async #fetch(request: RecordRequest): Promise<RecordPage> {
    const { cluster } = this.#node
    const { path } = request
    const from = (member: number): Promise<RecordPage> =>
      this.#monitor.request(member, { type: 'records', ...request })
    if (durabilityOf(this.#node).journal.isShared === true || cluster === undefined)
      return await from(thisNode)
    if (!cluster.mayAct)
      throw liveUnavailable(path, 'this node has no contact with a majority of the cluster')
    const isUsed = (): boolean => {
      const shard = cluster.isEntity(path) ? cluster.facts.shardOf(path) : undefined
      return shard !== undefined && holdersOf(cluster.facts.replicas(shardKey(shard.shard))).length > 0
    }
    // Only a current view of the cluster shows that nothing was ever written to a shard.
    if (!isUsed()) await cluster.councilClient.council.read()
    if (!isUsed()) return { lastSeq: 0, records: [] }
    const owner = ownerOf(cluster, path) ?? 0
    if (owner === 0) throw liveUnavailable(path, 'no running node has all its records')
    return await from(owner)
  }
}

/** A decoded state may share the memory of its record. */
function copyOf(page: RecordPage): RecordPage {
  return {
    ...page,
    records: page.records.map((record) => Object.assign({}, record, { body: new Uint8Array(record.body) })),
  }
}
