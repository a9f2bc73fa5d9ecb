// Queues the Raft core's messages and writes, and holds messages until the writes they depend on are durable.
import type { Entry } from './entry.ts'
import type { RaftLog } from './raft-log.ts'
import type { Message } from './message.ts'
import type { Snapshot } from './snapshot.ts'

/** Persisted in order. `generation` replaces the whole stored state. */
export type Write =
  | { readonly kind: 'vote'; readonly term: number; readonly vote: number }
  | { readonly kind: 'entries'; readonly entries: readonly Entry[] }
  | {
      readonly kind: 'generation'
      readonly term: number
      readonly vote: number
      readonly snapshot: Snapshot | undefined
      readonly base: { readonly index: number; readonly term: number }
      readonly entries: readonly Entry[]
    }

export interface Outgoing {
  readonly to: number
  readonly message: Message
}

export interface Output {
  readonly messages: readonly Outgoing[]
  readonly writes: readonly Write[]
  /** Pass to `persisted` once these writes are durable. */
  readonly sequence: number
  /** A snapshot to restore before applying further entries. */
  readonly install: Snapshot | undefined
}

interface Held extends Outgoing {
  readonly sequence: number
}

interface Mark {
  readonly sequence: number
  readonly index: number
  readonly term: number
}

export class Outbox {
  #messages: Outgoing[] = []
  #held: Held[] = []
  #writes: Write[] = []
  #marks: Mark[] = []
  #install: Snapshot | undefined
  #written = 0
  #durable = 0

  get sequence(): number {
    return this.#written
  }

  /** Whether all writes are durable. */
  get isDurable(): boolean {
    return this.#durable === this.#written
  }

  isDurableAt(sequence: number): boolean {
    return this.#durable >= sequence
  }

  send(to: number, message: Message): void {
    this.#messages.push({ to, message })
  }

  /** Rule 3: sends once all earlier writes are durable. */
  sendWhenDurable(to: number, message: Message): void {
    if (this.isDurable) return this.send(to, message)
    // A later acknowledgement supersedes an earlier one.
    this.#held = this.#held.filter((held) => held.to !== to || !isSuperseded(held.message, message))
    this.#held.push({ to, message, sequence: this.#written })
  }

  write(write: Write): void {
    this.#writes.push(write)
    this.#written++
  }

  /** Records that the whole current log is stable once the pending writes are durable. */
  mark(log: RaftLog): void {
    this.#marks.push({ sequence: this.#written, index: log.lastIndex, term: log.lastTerm })
  }

  install(snapshot: Snapshot): void {
    this.#install = snapshot
    this.#marks = []
  }

  /** Truncation invalidates later marks, even if the same entries are appended again. */
  forgetMarks(from: number): void {
    this.#marks = this.#marks.filter(({ index }) => index < from)
  }

  persisted(sequence: number, log: RaftLog): void {
    this.#durable = Math.max(this.#durable, sequence)
    for (const { index, term } of this.#marks.filter((mark) => mark.sequence <= sequence)) {
      if (log.term(index) === term) log.stable = Math.max(log.stable, index)
    }
    this.#marks = this.#marks.filter((mark) => mark.sequence > sequence)
    const free = this.#held.filter((held) => held.sequence <= sequence)
    this.#held = this.#held.filter((held) => held.sequence > sequence)
    this.#messages.push(...free)
  }

  take(): Output {
    const output = {
      messages: this.#messages,
      writes: this.#writes,
      sequence: this.#written,
      install: this.#install,
    }
    this.#messages = []
    this.#writes = []
    this.#install = undefined
    return output
  }
}

function isSuperseded(earlier: Message, later: Message): boolean {
  if (earlier.type !== 'appended' || later.type !== 'appended') return false
  return earlier.isMatch && later.isMatch && earlier.term === later.term && earlier.index <= later.index
}
