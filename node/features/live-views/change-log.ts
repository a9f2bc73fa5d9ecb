// The recent changes on this node, as keys without content. Nodes that have watchers poll it.
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { clockOf } from './live-node.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { LiveNode } from './live-node.ts'

/** Below the timeout of a call between nodes. */
const waitMs = 3_000
/** Without a poll for this long, the log stops following the journal. */
const idleMs = 15_000
const keysKept = 10_000

export interface ChangeCursor {
  readonly epoch: string
  readonly count: number
}

export interface Changes {
  readonly cursor: ChangeCursor
  /** Null if anything may have changed. */
  readonly keys: readonly string[] | null
}

interface Poll {
  readonly topics: ReadonlySet<string>
  /** @param count none of its topics has changed up to this */
  wake(this: void, count: number): void
}

/** What polls ask for: an entity type, or the presence at its entities. */
export function topicOf(key: string): string {
  const end = key.indexOf('/')
  return end < 0 ? key : key.slice(0, end)
}

/** The key of a change in who is present. No path begins like it. */
export function presenceKey(path: string): string {
  return `?${path}`
}

const isPresence = (topic: string): boolean => topic.startsWith('?')

export class ChangeLog {
  readonly #node: LiveNode
  readonly #waiting = new Set<Poll>()
  #epoch: string
  #keys: string[] = []
  /** Keys added in this epoch, including those that are no longer kept. */
  #count = 0
  /** The count after the last change of each topic. */
  readonly #lastOfTopic = new Map<string, number>()
  /** Entities that were written, and whose records may not be acknowledged yet. */
  readonly #written = new Set<string>()
  #isReporting = false
  /** Ends when no poll has needed it for a while. */
  #source: { readonly unsubscribe: () => void; idle?: Alarm } | undefined

  constructor(node: LiveNode) {
    this.#node = node
    this.#epoch = randomId(node.runtime.host.random)
  }

  add(keys: Iterable<string>): void {
    const count = this.#count
    const added = new Set<string>()
    for (const key of keys) {
      this.#keys.push(key)
      this.#count++
      added.add(topicOf(key))
    }
    if (this.#keys.length > 2 * keysKept) this.#keys = this.#keys.slice(-keysKept)
    if (added.size === 0) return
    for (const topic of added) this.#lastOfTopic.set(topic, this.#count)
    for (const { topics, wake } of this.#waiting) if (!topics.isDisjointFrom(added)) wake(count)
  }

  /** Waits a while for the changes of these topics after a cursor. */
  async poll(after: ChangeCursor | null, named: readonly string[]): Promise<Changes> {
    const topics = new Set(named)
    if (named.some((topic) => !isPresence(topic))) this.#follow()
    const hasNews = (count: number): boolean =>
      named.some((topic) => (this.#lastOfTopic.get(topic) ?? 0) > count)
    if (after?.epoch !== this.#epoch) return this.#changesAfter(undefined, topics)
    if (hasNews(after.count)) return this.#changesAfter(after.count, topics)
    const { promise, resolve } = Promise.withResolvers<number>()
    const timer = clockOf(this.#node).after(waitMs, () => resolve(this.#count))
    const poll = { topics, wake: resolve }
    this.#waiting.add(poll)
    const count = await promise
    this.#waiting.delete(poll)
    timer.cancel()
    return this.#changesAfter(after.epoch === this.#epoch ? count : undefined, topics)
  }

  /** @param count undefined for a cursor of another epoch */
  #changesAfter(count: number | undefined, topics: Poll['topics']): Changes {
    const first = count === undefined ? -1 : this.#keys.length - (this.#count - count)
    return {
      cursor: { epoch: this.#epoch, count: this.#count },
      keys:
        first < 0 ? null : [...new Set(this.#keys.slice(first))].filter((key) => topics.has(topicOf(key))),
    }
  }

  /** A watcher asks each node, so each reports only what it has appended itself, also on a shared store. */
  #follow(): void {
    const journal = this.#node.runtime.host.durability?.journal
    if (journal === undefined) return
    if (this.#source === undefined) this.#restart()
    const source = (this.#source ??= { unsubscribe: journal.onOwnAppend((id) => this.#wrote(journal, id)) })
    source.idle?.cancel()
    source.idle = clockOf(this.#node).after(idleMs, () => {
      source.unsubscribe()
      this.#source = undefined
    })
  }

  #restart(): void {
    this.#epoch = randomId(this.#node.runtime.host.random)
    this.#keys = []
    this.#count = 0
    this.#lastOfTopic.clear()
    for (const { wake } of this.#waiting) wake(0)
  }

  #wrote(journal: Journal, id: string): void {
    if (!this.#isEntity(id)) return
    this.#written.add(id)
    if (!this.#isReporting) void this.#report(journal)
  }

  async #report(journal: Journal): Promise<void> {
    this.#isReporting = true
    // The rest of the journal's group follows in this turn.
    await Promise.resolve()
    while (this.#written.size > 0) {
      const paths = [...this.#written]
      this.#written.clear()
      // A query sees a record only once it is acknowledged. The watchers report a fault that lasts.
      await journal.settled?.(paths).catch(() => undefined)
      this.add(paths)
    }
    this.#isReporting = false
  }

  #isEntity(id: string): boolean {
    return this.#node.entityManager.register.has(id.slice(0, id.indexOf('/')))
  }
}
