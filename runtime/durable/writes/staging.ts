// Tracks delivery-state changes that are staged or in flight to the journal.
import type { Commit, ReliableMessage } from '../../contracts/commit.ts'
import type { DeliveryState } from '../delivery-state.ts'
import type { Outbox } from '../reliable/outbox.ts'
import type { Staged } from '../durable-context.ts'

export class Staging {
  /** Changes staged by the running handler. */
  now: Staged | undefined = undefined
  /** Changes in flight, in order. */
  readonly ahead: Staged[] = []
  /** Changes from rejected records, to be retried with the next one. */
  #returned: Staged[] = []
  readonly #deliveryState: DeliveryState

  constructor(deliveryState: DeliveryState) {
    this.#deliveryState = deliveryState
  }

  get isEmpty(): boolean {
    return this.now === undefined && this.#returned.length === 0
  }

  /** Collects staged changes and pending acknowledgements for the next record. */
  take(messages: Outbox | undefined): Staged | undefined {
    // Fast path.
    if (messages === undefined && this.isEmpty) return undefined
    const staged = merged(this.now === undefined ? this.#returned : [...this.#returned, this.now])
    this.clear()
    messages?.addTo(staged)
    if (Object.keys(staged).length === 0) return undefined
    if (staged.sent !== undefined) staged.sent = this.#numbered(staged.sent)
    return staged
  }

  /** Completes the oldest write in flight. */
  ended(isRefused: boolean): void {
    const staged = this.ahead.shift()
    if (isRefused && staged !== undefined) this.#returned.push(staged)
  }

  clear(): void {
    this.now = undefined
    this.#returned = []
  }

  /** The delivery state after in-flight and `staged` changes; undefined if empty. */
  deliveryStateAfter(staged: Staged | undefined): Commit | undefined {
    if (this.#deliveryState.isEmpty && this.ahead.length === 0 && staged === undefined) return undefined
    const after = this.#deliveryState.copy()
    for (const commit of this.ahead) after.apply(commit)
    if (staged !== undefined) after.apply(staged)
    return after.capture()
  }

  /** The wake time after in-flight and `staged` changes. */
  wakeMsAfter(staged: Staged | undefined): number {
    return this.#deliveryState.wakeMsAfter(staged === undefined ? this.ahead : [...this.ahead, staged])
  }

  /** Assigns sequence numbers when a record is built, so rejected records leave no gaps. */
  #numbered(messages: readonly ReliableMessage[]): ReliableMessage[] {
    const last = new Map<string, number>()
    for (const { sent } of this.ahead) for (const { to, number } of sent ?? []) last.set(to, number)
    return messages.map((message) => {
      const number = (last.get(message.to) ?? this.#deliveryState.lastNumberFor(message.to)) + 1
      last.set(message.to, number)
      return { ...message, number }
    })
  }
}

function merged(parts: readonly Staged[]): Staged {
  const [first] = parts
  if (parts.length < 2) return first ?? {}
  const all: Staged = {}
  for (const { sender, timers, sent, arrived, handled, replies } of parts) {
    if (sender !== undefined) all.sender = sender
    if (timers !== undefined) all.timers = [...(all.timers ?? []), ...timers]
    if (sent !== undefined) all.sent = [...(all.sent ?? []), ...sent]
    if (arrived !== undefined) all.arrived = [...(all.arrived ?? []), ...arrived]
    if (handled !== undefined) all.handled = [...(all.handled ?? []), ...handled]
    if (replies !== undefined) all.replies = [...(all.replies ?? []), ...replies]
  }
  return all
}
