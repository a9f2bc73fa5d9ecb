// Fetches an entity's committed records from the node that owns them.
import { durabilityOf, liveUnavailable } from './live-node.ts'
import { holdersOf, shardKey } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { ownerOf } from '../../cluster/commit-feed/committed-records.ts'
import { thisNode } from './change-monitor.ts'
import type { ChangeMonitor } from './change-monitor.ts'
import type { RecordCache } from './record-cache.ts'
import type { LiveNode } from './live-node.ts'
import type { RecordPage, RecordRequest } from '../../cluster/commit-feed/committed-records.ts'

export class RecordClient {
  readonly #node: LiveNode
  readonly #monitor: ChangeMonitor
  /** Reads that have not started yet, which any number of callers can share. */
  readonly #queued = new Map<string, Promise<RecordPage>>()
  readonly #cache: RecordCache | undefined

  constructor(node: LiveNode, monitor: ChangeMonitor, cache?: RecordCache) {
    this.#cache = cache
    this.#node = node
    this.#monitor = monitor
  }

  /** The page reflects every write that was acknowledged before the call. @throws {Fault} those of `readCommitted` */
  read(request: RecordRequest): Promise<RecordPage> {
    const read = (): Promise<RecordPage> => this.#readShared(request)
    return (request.from === 'snapshot' ? this.#cache?.through(request.path, read) : undefined) ?? read()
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
