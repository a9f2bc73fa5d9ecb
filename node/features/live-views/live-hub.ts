// The live values that this node's clients watch: views, queries and presence. Each exists once while it is watched.
import { liveQueryIntervalMsMin, QueryWaker } from './query-waker.ts'
import { ChangeMonitor } from './change-monitor.ts'
import { durabilityOf, liveUnavailable } from './live-node.ts'
import { isolatedView } from './state-copy.ts'
import { presenceKey } from './change-log.ts'
import { readEvents } from './event-feed.ts'
import { RecordCache } from './record-cache.ts'
import { RecordClient } from './record-client.ts'
import { SharedValue } from './shared-value.ts'
import { StateReplica } from './state-replica.ts'
import { Dependencies } from './dependencies.ts'
import { countedView } from './counted-view.ts'
import { ReplicaPool } from './replica-pool.ts'
import { entityUnknown, isMissing } from '../../../runtime/durable/existence.ts'
import type { Loans } from './replica-pool.ts'
import type { ChangeSources } from './dependencies.ts'
import type { LazyQueries } from '../queries/index.ts'
import type { LiveQuery } from './query-waker.ts'
import type { FeedEvent, FeedRequest } from './event-feed.ts'
import type { CommittedState, LiveEntity } from './state-replica.ts'
import type { LiveNode } from './live-node.ts'
import type { Presence } from './live-server.ts'
import type { Reached, Source, Watcher } from './shared-value.ts'

const presenceIntervalMs = 30

export interface Watch {
  /** Sends a new snapshot to a watcher that has refused a frame. */
  resume(): void
  /** Reads the value again, and sends what has changed. */
  refresh(): void
  /** Resolves once the watcher has been sent all writes so far, or with undefined if it needs a new snapshot. */
  readonly catchUp: () => Promise<Reached | undefined>
  end(): void
}

/** A live query, or a read of an app. */
export interface Computed extends Pick<Source, 'isFinal'> {
  /** Equal for those that have the same result, and different from any path. */
  readonly name: string
  compute(dependencies: Dependencies): Promise<unknown>
}

type HubNode = LiveNode & { readonly queries: LazyQueries }

const hubs = new WeakMap<HubNode, LiveHub>()

export function liveHubOf(node: HubNode): LiveHub {
  const hub = hubs.get(node) ?? new LiveHub(node)
  hubs.set(node, hub)
  return hub
}

/** Returns a function that removes the listener. */
type Listen = (listener: () => void) => () => void

interface Entry {
  readonly value: SharedValue
  readonly unlisten: () => void
  watchers: number
}

export class LiveHub implements ChangeSources {
  readonly #node: HubNode
  readonly #monitor: ChangeMonitor
  readonly #cache: RecordCache
  readonly #records: RecordClient
  readonly #replicas: ReplicaPool
  readonly #wakers = new Map<string, QueryWaker>()
  readonly #entries = new Map<string, Entry>()

  constructor(node: HubNode) {
    this.#node = node
    this.#monitor = new ChangeMonitor(node)
    this.#cache = new RecordCache(node.queries)
    this.#records = new RecordClient(node, this.#monitor, this.#cache)
    this.#replicas = new ReplicaPool(this.#monitor.clock, node.queries.caches, (entity) =>
      this.#replicaOf(entity),
    )
  }

  /** What an entity has committed, without activating it. */
  read(entity: LiveEntity): Promise<CommittedState> {
    return this.#replicaOf(entity).read()
  }

  /** @throws {Fault} `journal-missing` */
  watchView(entity: LiveEntity, watcher: Watcher): Watch {
    const { host } = this.#node.runtime
    const { path, definition } = entity
    return this.#watch(
      path,
      (changed) => this.#monitor.listen(path, changed),
      watcher,
      () => {
        const replica = this.#replicaOf(entity)
        return {
          async read() {
            const committed = await replica.read()
            const { version, state } = committed
            const view = (copy: unknown, viewer: Watcher['viewer']): unknown => {
              if (isMissing(definition, committed)) throw entityUnknown(entity)
              return definition.spec.view?.(copy, viewer)
            }
            return {
              version,
              valueFor: countedView(host, entity, isolatedView(view, state)),
            }
          },
        }
      },
    )
  }

  /**
   * An entity's committed state, without activating it. Undefined if it has stored none.
   * @param loans a large state is a lazy copy, valid until they end; see `ReplicaPool`
   */
  stateOf(entity: LiveEntity, loans: Loans): Promise<unknown> {
    return this.#cache.stateOf(entity.definition, entity.path, () => this.#replicas.borrow(entity, loans))
  }

  watchComputed(computed: Computed, watcher: Watcher): Watch {
    const dependencies = new Dependencies(this)
    const listen: Listen = (wake) => {
      dependencies.wake = wake
      return () => dependencies.close()
    }
    return this.#watch(computed.name, listen, watcher, () => ({
      ...computed,
      intervalMs: liveQueryIntervalMsMin,
      async read() {
        const value = await dependencies.recompute(() => computed.compute(dependencies))
        return { valueFor: () => value }
      },
    }))
  }

  listenToQuery(type: string, query: LiveQuery, wake: () => void): () => void {
    const waker =
      this.#wakers.get(type) ??
      new QueryWaker(this.#monitor, type, (paths) =>
        this.#node.queries.query(type, { timeoutMs: 1_000 }, { paths }),
      )
    const remove = waker.add(query, wake)
    this.#wakers.set(type, waker)
    return () => (remove(), waker.isEmpty && this.#wakers.delete(type))
  }

  listenToEntity(path: string, wake: (changed?: readonly string[]) => void): () => void {
    return this.#monitor.listen(path, wake)
  }

  watchPresence(path: string, watcher: Watcher): Watch {
    return this.#watch(
      presenceKey(path),
      (changed) => this.#monitor.listen(presenceKey(path), changed),
      watcher,
      () => ({
        intervalMs: presenceIntervalMs,
        read: async () => {
          if (this.#node.cluster?.mayAct === false) throw liveUnavailable(path, 'this node is cut off')
          const lists = await Promise.all(
            this.#monitor.reachable.map((member) =>
              this.#monitor.request<Presence[]>(member, { type: 'presence', path }),
            ),
          )
          // A client that has reconnected may still be listed by its previous node.
          const all = lists.flat().toSorted((a, b) => a.joinedMs - b.joinedMs || (a.id < b.id ? -1 : 1))
          const members = new Map(all.map(({ id, caller, data }) => [id, { id, caller, data }]))
          return { valueFor: () => [...members.values()] }
        },
      }),
    )
  }

  /** @throws {Fault} `journal-missing`, and those of `readEvents` during iteration */
  events(request: FeedRequest): AsyncGenerator<FeedEvent> {
    const { codec } = durabilityOf(this.#node)
    return readEvents({ monitor: this.#monitor, records: this.#records, codec }, request)
  }

  #replicaOf(entity: LiveEntity): StateReplica {
    const replica = new StateReplica(entity, this.#records, durabilityOf(this.#node).codec)
    replica.onFailure = (fault) => this.#node.entityManager.unreadable.report(entity.path, fault.toJSON())
    return replica
  }

  #watch(name: string, listen: Listen, watcher: Watcher, open: () => Source): Watch {
    const entry = this.#entries.get(name) ?? this.#open(listen, open())
    this.#entries.set(name, entry)
    entry.watchers++
    entry.value.add(watcher)
    return {
      resume: () => entry.value.add(watcher),
      refresh: () => entry.value.invalidate(),
      catchUp: () => entry.value.catchUp(watcher),
      end: () => {
        entry.value.remove(watcher)
        if (--entry.watchers > 0) return
        entry.unlisten()
        this.#entries.delete(name)
      },
    }
  }

  #open(listen: Listen, source: Source): Entry {
    const value = new SharedValue(source, this.#node.runtime.host.clock)
    return { value, unlisten: listen(() => value.invalidate()), watchers: 0 }
  }
}
