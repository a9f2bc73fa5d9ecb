// Tracks the position below which the cluster's feed is complete.
import { coalesce } from '../../../../runtime/base/coalesce.ts'
import type { Database } from '../database.ts'
import type { BatchResult } from './append-batch.ts'

const pollMs = 250
/** Without listeners, only one poll of this many reads the tip. */
const pollsPerSlowPoll = 20

export class FeedTip {
  position = 1
  /** Advances past every record that any node has acknowledged so far. */
  readonly refresh: () => Promise<void> = coalesce(() => this.#read())
  /** Called every few seconds while records arrive. */
  onSlowPoll: () => void = () => {}
  readonly #database: Database
  readonly #listeners = new Set<() => void>()
  readonly #timer = setTimeout(() => void this.#poll(), pollMs).unref()
  /** The highest position that a heartbeat has seen since the last poll; undefined if there was no heartbeat. */
  #seenPosition: number | undefined = undefined
  #polls = 0
  #slowPollPosition = 1
  #isClosed = false

  constructor(database: Database) {
    this.#database = database
    database.onLastPosition = (position) => (this.#seenPosition = position)
  }

  /** A batch that directly follows the tip leaves no gap for a late commit. */
  committed({ stored, lastPosition }: BatchResult): void {
    if (this.position + stored === lastPosition + 1) this.#advance(lastPosition + 1)
  }

  subscribe(listener: () => void): () => void {
    const subscription = (): void => listener()
    this.#listeners.add(subscription)
    return () => void this.#listeners.delete(subscription)
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
  }

  async #poll(): Promise<void> {
    const isSlowPoll = ++this.#polls % pollsPerSlowPoll === 0
    const mayBeBehind = this.#seenPosition === undefined || this.#seenPosition >= this.position
    this.#seenPosition = undefined
    // `Database` logs failures.
    if (mayBeBehind && (isSlowPoll || this.#listeners.size > 0)) await this.refresh().catch(() => undefined)
    if (isSlowPoll && this.#slowPollPosition < this.position) {
      this.#slowPollPosition = this.position
      this.onSlowPoll()
    }
    if (!this.#isClosed) this.#timer.refresh()
  }

  async #read(): Promise<void> {
    const sql = `select ${this.#database.schema}.safe_tip($1) as tip`
    const { tip } = await this.#database.one<{ tip: number }>(sql, [this.position])
    this.#advance(tip)
  }

  #advance(position: number): void {
    if (position <= this.position) return
    this.position = position
    this.#database.continuity.saw({ position: position - 1 })
    for (const listener of this.#listeners) listener()
  }
}
