// Tracks local proposals until they are applied, are rejected or time out.
import { counterReused, forbidden, full, stopped, unreachable, votersUnchanged } from './council-faults.ts'
import { entryBytes } from '../raft/entry.ts'
import { batchBytesMax, entriesAtOnceMax } from '../raft/message.ts'
import { sessionWindowMax } from './sessions.ts'
import type { CommitResult } from './council.ts'
import type { EntryKind, Proposal } from '../raft/entry.ts'
import type { Outcome } from './replica.ts'
import type { Refusal } from '../raft/message.ts'

/** Limit on this node's pending proposals. */
export const proposalsWaitingMax = 4_096
export const proposalsWaitingBytesMax = 8_388_608
/** Retry interval for unanswered requests to the leader. */
export const leaderRetryMs = 500

/** Each incarnation has its own range of counters, above all earlier ones. */
export const countersPerIncarnation: number = 2 ** 32

interface Pending {
  readonly proposal: Proposal
  readonly timeoutMs: number
  readonly expiresAt: number
  /** The leadership it was last sent to. */
  sentTo: number
  sentAt: number
  readonly resolve: (decided: CommitResult) => void
  readonly reject: (fault: Error) => void
}

export class Proposer {
  readonly #self: number
  /** In the order of their counters. */
  readonly #pending = new Map<number, Pending>()
  #next: number
  #bytes = 0

  /** @param first the first counter, above all that earlier incarnations used */
  constructor(self: number, first: number) {
    this.#self = self
    this.#next = first
  }

  get count(): number {
    return this.#pending.size
  }

  add(kind: EntryKind, data: Uint8Array, now: number, timeoutMs: number): Promise<CommitResult> {
    const settled = this.#oldest()
    const counter = this.#next
    const proposal: Proposal = { kind, member: this.#self, counter, settled, data }
    if (this.#isFull(proposal)) return Promise.reject(full(attempted(proposal), this.count, true))
    this.#next = counter + 1
    this.#bytes += entryBytes(proposal)
    return new Promise((resolve, reject) => {
      const expiresAt = now + timeoutMs
      const sent = { sentTo: -1, sentAt: -Infinity }
      this.#pending.set(counter, { proposal, timeoutMs, expiresAt, ...sent, resolve, reject })
    })
  }

  #isFull(proposal: Proposal): boolean {
    const isWide = proposal.counter - proposal.settled >= sessionWindowMax
    return (
      isWide ||
      this.count >= proposalsWaitingMax ||
      this.#bytes + entryBytes(proposal) > proposalsWaitingBytesMax
    )
  }

  #oldest(): number {
    for (const counter of this.#pending.keys()) return counter
    return this.#next
  }

  /**
   * Returns the proposals that are new to this leader or due for a retry.
   * @param leadership a number that differs from leader to leader and from term to term
   */
  due(leadership: number, now: number): Proposal[] {
    const due: Proposal[] = []
    let bytes = 0
    for (const pending of this.#pending.values()) {
      // Use the same sum as `deadline`: floating-point subtraction could round below the interval.
      if (pending.sentTo === leadership && now < pending.sentAt + leaderRetryMs) continue
      bytes += entryBytes(pending.proposal)
      if (due.length >= entriesAtOnceMax || (bytes > batchBytesMax && due.length > 0)) break
      pending.sentTo = leadership
      pending.sentAt = now
      due.push(pending.proposal)
    }
    return due
  }

  /** Time of the next retry or timeout. */
  deadline(leadership: number): number {
    let at = Infinity
    for (const { expiresAt, sentAt, sentTo } of this.#pending.values()) {
      at = Math.min(at, expiresAt)
      if (sentTo === leadership) at = Math.min(at, sentAt + leaderRetryMs)
    }
    return at
  }

  /** Rule 42: handles a counter of this node found in the log or in a snapshot. */
  observed(counter: number): void {
    if (counter >= this.#next) this.#skipIncarnation(counter)
  }

  #skipIncarnation(used: number): void {
    this.#next = (Math.floor(used / countersPerIncarnation) + 1) * countersPerIncarnation + 1
    for (const [counter, { proposal, reject }] of this.#pending) {
      this.#end(counter)
      reject(counterReused(attempted(proposal)))
    }
  }

  applied(entry: Proposal, { index, answer, isDuplicate }: Outcome): void {
    const { counter } = entry
    const own = this.#pending.get(counter)?.proposal
    if (own !== undefined && !isSameProposal(own, entry)) this.#skipIncarnation(counter)
    else this.observed(counter)
    // The first occurrence has already resolved the proposal.
    if (!isDuplicate) this.#end(counter)?.resolve({ index, answer, isAnswerLost: false })
  }

  /** Resolves proposals covered by an installed snapshot; their responses are lost. */
  skipped(index: number, hasTaken: (counter: number) => boolean): void {
    for (const counter of [...this.#pending.keys()].filter((one) => hasTaken(one)))
      this.#end(counter)?.resolve({ index, answer: new Uint8Array(0), isAnswerLost: true })
  }

  refused(counter: number, why: Refusal, applied: number): void {
    const pending = this.#end(counter)
    if (pending === undefined) return
    const { proposal, resolve, reject } = pending
    if (why === 'already-so') resolve({ index: applied, answer: new Uint8Array(0), isAnswerLost: false })
    else if (why === 'full') reject(full(attempted(proposal), this.count, false))
    else reject(why === 'forbidden' ? forbidden(attempted(proposal)) : votersUnchanged(why))
  }

  expire(now: number, leader: number | undefined): void {
    for (const [counter, { expiresAt, proposal, timeoutMs, reject }] of this.#pending) {
      if (expiresAt > now) continue
      this.#end(counter)
      reject(unreachable(attempted(proposal), timeoutMs, leader))
    }
  }

  stop(cause: unknown): void {
    for (const [counter, { proposal, reject }] of this.#pending) {
      this.#end(counter)
      reject(stopped(attempted(proposal), cause))
    }
  }

  #end(counter: number): Pending | undefined {
    const pending = this.#pending.get(counter)
    if (pending === undefined) return undefined
    this.#pending.delete(counter)
    this.#bytes -= entryBytes(pending.proposal)
    return pending
  }
}

/** The leader rewrites the data of a voter change. */
function isSameProposal(own: Proposal, entry: Proposal): boolean {
  return own.kind === entry.kind && (own.kind !== 'command' || Buffer.compare(own.data, entry.data) === 0)
}

function attempted({ kind }: Proposal): string {
  return kind === 'command' ? 'Cannot commit a command' : 'Cannot change voters'
}
