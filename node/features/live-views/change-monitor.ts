// Polls the change log of every trusted node while this one has watchers, and tells them when to read again.
import { reportingMembers } from '../../cluster/commit-feed/committed-records.ts'
import { clockOf } from './live-node.ts'
import { liveServerOf } from './live-server.ts'
import { topicOf } from './change-log.ts'
import { StoreChanges } from './store-changes.ts'
import { liveCall } from './live-call.ts'
import type { AppClock } from '../../platform/app-clock.ts'
import type { ChangeCursor, Changes } from './change-log.ts'
import type { LiveNode } from './live-node.ts'
import type { LiveRequest } from './live-call.ts'

const membershipMs = 250
const retryMs = 500
/** Changes that follow each other faster are reported together. */
const batchMs = 5
/** Stands for this node, whose member number changes when it rejoins. */
export const thisNode = 0

/** The listener of a type gets the paths that have changed, if they are known. */
type ChangeListener = (paths?: readonly string[]) => void

interface Peer {
  isDown: boolean
  after: ChangeCursor | null
}

export class ChangeMonitor {
  readonly clock: AppClock
  readonly #node: LiveNode
  readonly #listeners = new Map<string, Set<ChangeListener>>()
  readonly #peers = new Map<number, Peer>()
  /** The number of keys with listeners, by topic. A topic stays until the next update of the peers. */
  readonly #topics = new Map<string, number>()
  #storeChanges: StoreChanges | undefined = undefined
  #isRunning = false

  constructor(node: LiveNode) {
    this.#node = node
    this.clock = clockOf(node)
  }

  /** The members that answered their last poll. */
  get reachable(): number[] {
    return [...this.#peers].filter(([, { isDown }]) => !isDown).map(([member]) => member)
  }

  async request<T>(member: number, request: LiveRequest): Promise<T> {
    const { cluster } = this.#node
    const isLocal = cluster === undefined || member === thisNode
    return (await (isLocal
      ? liveServerOf(this.#node).serve(request)
      : cluster.calls.ask(member, liveCall, request))) as T
  }

  /**
   * Calls `listener` after every later change, and sometimes without one. Returns a function that removes it.
   * @param key an entity's path, an entity type, or a `presenceKey`
   */
  listen(key: string, listener: ChangeListener): () => void {
    const listeners = this.#listeners.get(key) ?? new Set()
    const topic = topicOf(key)
    const isNewTopic = !this.#topics.has(topic)
    if (listeners.size === 0) this.#topics.set(topic, (this.#topics.get(topic) ?? 0) + 1)
    this.#listeners.set(key, listeners.add(listener))
    // The waiting polls would pass over this topic. Their replacements start from the same cursors, so they miss nothing.
    if (isNewTopic) for (const [member, peer] of this.#peers) void this.#poll(member, { ...peer })
    if (!this.#isRunning) this.#updatePeers()
    return () => {
      if (!listeners.delete(listener) || listeners.size > 0) return
      this.#listeners.delete(key)
      this.#topics.set(topic, (this.#topics.get(topic) ?? 1) - 1)
    }
  }

  #readStore(): void {
    const journal = this.#node.runtime.host.durability?.journal
    if (this.#isRunning && journal?.changedIds !== undefined) {
      this.#storeChanges ??= new StoreChanges(journal)
      void this.#storeChanges.read([...this.#topics.keys()]).then((paths) => this.#notify(paths))
    } else {
      this.#storeChanges?.close()
      this.#storeChanges = undefined
    }
  }

  #updatePeers(): void {
    this.#isRunning = this.#listeners.size > 0
    for (const [topic, keys] of this.#topics) if (keys === 0) this.#topics.delete(topic)
    this.#readStore()
    if (!this.#isRunning) return this.#peers.clear()
    this.clock.after(membershipMs, () => this.#updatePeers())
    const { cluster } = this.#node
    const others = cluster === undefined ? [] : reportingMembers(cluster)
    const members = [thisNode, ...others.filter((member) => member !== cluster?.member)]
    for (const member of this.#peers.keys())
      if (!members.includes(member) && this.#peers.delete(member)) this.#notify(null)
    for (const member of members)
      if (!this.#peers.has(member)) void this.#poll(member, { isDown: false, after: null })
  }

  /** The first answer of a member reports that anything may have changed, which covers the time before it. */
  async #poll(member: number, peer: Peer): Promise<void> {
    this.#peers.set(member, peer)
    while (this.#peers.get(member) === peer) {
      const changes: Changes | undefined = await this.request<Changes>(member, {
        type: 'changes',
        after: peer.after,
        topics: [...this.#topics.keys()],
      }).catch(() => undefined)
      if (this.#peers.get(member) !== peer) return
      const wasDown = peer.isDown
      peer.isDown = changes === undefined
      peer.after = changes?.cursor ?? null
      if (changes !== undefined || !wasDown) this.#notify(changes?.keys ?? null)
      await new Promise<void>((resolve) => void this.clock.after(peer.isDown ? retryMs : batchMs, resolve))
    }
  }

  #notify(keys: readonly string[] | null): void {
    for (const key of keys ?? this.#listeners.keys())
      for (const listener of this.#listeners.get(key) ?? []) listener()
    for (const [type, paths] of Map.groupBy(keys ?? [], (key) => key.slice(0, key.indexOf('/'))))
      for (const listener of this.#listeners.get(type) ?? []) listener(paths)
  }
}
