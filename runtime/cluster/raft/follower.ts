// The Raft follower: accepts entries and snapshots from the leader.
import { crc32 } from 'node:zlib'
import { invariant } from '../../base/invariant.ts'
import { decodeSnapshot } from './snapshot.ts'
import type { Append, Chunk } from './message.ts'
import type { RaftState } from './raft-state.ts'

interface IncomingSnapshot {
  readonly from: number
  readonly index: number
  readonly term: number
  readonly size: number
  readonly crc: number
  /** Joined only when complete, so a claimed size allocates no memory. */
  readonly pieces: Uint8Array[]
  received: number
}

export class Follower {
  readonly #state: RaftState
  #incoming: IncomingSnapshot | undefined
  snapshotsTaken = 0

  constructor(state: RaftState) {
    this.#state = state
  }

  /** Rules 19 to 23. The sender must be the current term's leader. */
  append(from: number, message: Append, now: number): void {
    const { log } = this.#state
    const { prevIndex, prevTerm, entries } = message
    const isHere = log.term(prevIndex) === prevTerm
    const isCommitted = prevIndex <= this.#state.commit
    if (!isHere && !isCommitted) return this.#mismatch(from, message, now)
    invariant(isHere || prevIndex < log.base.index, "The leader's log conflicts with a committed entry")
    const isChanged = this.#take(message)
    const last = prevIndex + entries.length
    this.#state.commitTo(Math.min(message.commit, last))
    const index = isChanged ? last : Math.min(last, log.stable)
    const answer = { ...this.#answer(message, now), isMatch: true, index, hintTerm: 0 }
    if (isChanged) this.#state.out.sendWhenDurable(from, answer)
    else this.#state.out.send(from, answer)
  }

  /** Rule 21: keep matching entries and overwrite from the first conflict. */
  #take({ entries }: Append): boolean {
    const state = this.#state
    const { log } = state
    const fresh = entries.findIndex(({ index, term }) => index > log.base.index && log.term(index) !== term)
    if (fresh < 0) return false
    const first = entries[fresh]
    if (first !== undefined && first.index <= log.lastIndex) state.truncate(first.index)
    state.append(entries.slice(fresh))
    return true
  }

  #mismatch(from: number, message: Append, now: number): void {
    const { log, out } = this.#state
    const index = log.lastNotAbove(message.prevIndex, message.prevTerm)
    out.send(from, { ...this.#answer(message, now), isMatch: false, index, hintTerm: log.term(index) ?? 0 })
  }

  #answer(
    message: Append,
    now: number,
  ): {
    readonly type: 'appended'
    readonly term: number
    readonly round: number
    readonly sentAt: number
    readonly askedAt: number
    readonly prevIndex: number
    readonly canVote: boolean
  } {
    const { round, sentAt, prevIndex } = message
    const { term, canVote } = this.#state
    return { type: 'appended', term, round, sentAt, askedAt: now, prevIndex, canVote }
  }

  /** Rule 32: accepts chunks in order; responds to any other with the current offset. */
  chunk(from: number, chunk: Chunk, now: number): void {
    const state = this.#state
    const isKnown = chunk.index <= state.commit
    const incoming = this.#incomingFor(from, chunk)
    if (!isKnown && chunk.offset === incoming.received) {
      // Copy: the message buffer is borrowed.
      incoming.pieces.push(chunk.data.slice())
      incoming.received += chunk.data.length
    }
    const isWhole = !isKnown && incoming.received === chunk.size
    if (isWhole) this.#complete(incoming)
    const isTaken = isKnown || (isWhole && state.commit >= chunk.index)
    const received = isTaken ? chunk.size : (this.#incoming?.received ?? 0)
    const { round, sentAt, index } = chunk
    const answer = { term: state.term, round, sentAt, askedAt: now, index, received }
    if (isTaken) this.#incoming = undefined
    state.out.sendWhenDurable(from, { type: 'chunked', ...answer })
  }

  #incomingFor(from: number, chunk: Chunk): IncomingSnapshot {
    const old = this.#incoming
    const { index, lastTerm: term, size, crc } = chunk
    if (
      old?.from === from &&
      old.index === index &&
      old.term === term &&
      old.size === size &&
      old.crc === crc
    )
      return old
    this.#incoming = { from, index, term, size, crc, pieces: [], received: 0 }
    return this.#incoming
  }

  #complete(incoming: IncomingSnapshot): void {
    this.#incoming = undefined
    const bytes = new Uint8Array(incoming.size)
    let at = 0
    for (const piece of incoming.pieces) {
      bytes.set(piece, at)
      at += piece.length
    }
    const snapshot = crc32(bytes) === incoming.crc ? decodeSnapshot(bytes) : undefined
    if (snapshot === undefined) return
    const isSame = snapshot.index === incoming.index && snapshot.term === incoming.term
    invariant(isSame, "A snapshot's index or term differs from its chunk header")
    this.#state.install(snapshot)
    this.snapshotsTaken++
  }
}
