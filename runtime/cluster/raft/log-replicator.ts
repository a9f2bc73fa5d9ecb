// Replicates entries and snapshots from the leader to a follower.
import { crc32 } from 'node:zlib'
import { batchBytesMax, chunkBytesMax, entriesAtOnceMax } from './message.ts'
import { inflightBytesMax } from './progress.ts'
import { encodeSnapshot } from './snapshot.ts'
import type { AppendResponse, ChunkResponse } from './message.ts'
import type { Progress, SnapshotTransfer } from './progress.ts'
import type { RaftState } from './raft-state.ts'

/** Heartbeats before an unacknowledged snapshot chunk is resent. */
const chunkRetryBeats = 4

export class LogReplicator {
  readonly #state: RaftState
  /** Messages sent in this term. */
  round = 0
  hasLease = false

  constructor(state: RaftState) {
    this.#state = state
  }

  /** Rules 18, 20 and 24. Sends missing entries up to index `limit`, within the in-flight window. */
  send(progress: Progress, limit: number, now: number): void {
    if (progress.snapshotTransfer !== undefined) return
    if (progress.next <= this.#state.log.base.index) return this.#sendSnapshot(progress, now)
    while (!progress.isPaused && progress.next <= limit && this.#hasRoom(progress)) {
      this.#append(progress, limit, now)
    }
    if (progress.commitSent < Math.min(this.#state.commit, progress.match)) this.#append(progress, 0, now)
  }

  /** Sends a heartbeat regardless of the in-flight window. */
  heartbeat(progress: Progress, now: number): void {
    const { snapshotTransfer: transfer } = progress
    progress.isPaused = false
    if (transfer !== undefined && now - transfer.sentAt >= this.#state.timing.heartbeatMs * chunkRetryBeats)
      this.#sendChunk(progress, transfer, now)
    else this.#append(progress, 0, now)
  }

  #hasRoom(progress: Progress): boolean {
    const { log } = this.#state
    const bytes = log.bytesAfter(progress.match) - log.bytesAfter(progress.next - 1)
    return progress.isProbing || bytes < inflightBytesMax
  }

  #append(progress: Progress, limit: number, now: number): void {
    const { log, commit, term, out } = this.#state
    // During a snapshot transfer the previous entry is compacted, so skip the consistency check.
    const prevIndex = log.term(progress.next - 1) === undefined ? 0 : progress.next - 1
    const bytesMax = progress.isProbing ? chunkBytesMax : batchBytesMax
    const entries =
      limit === 0 ? [] : log.slice(progress.next, Math.min(limit, prevIndex + entriesAtOnceMax), bytesMax)
    if (progress.isProbing) progress.isPaused = entries.length > 0
    else progress.next += entries.length
    progress.commitSent = Math.min(commit, prevIndex + entries.length)
    const prevTerm = prevIndex === 0 ? 0 : (log.term(prevIndex) ?? 0)
    const head = { type: 'append', term, round: ++this.round, sentAt: now, echo: progress.askedAt } as const
    out.send(progress.member, { ...head, hasLease: this.hasLease, prevIndex, prevTerm, commit, entries })
  }

  /** Handles an append response. */
  appended(progress: Progress, answer: AppendResponse): void {
    const { log } = this.#state
    if (answer.isMatch) {
      if (answer.index > log.lastIndex) return
      if (answer.index > progress.match) progress.matchRound = this.round
      // An index below `prevIndex` means that the follower is still syncing.
      if (answer.index >= answer.prevIndex) progress.matched(answer.index)
      else progress.match = Math.max(progress.match, answer.index)
      return
    }
    // Rule 40: the follower was restored from a backup.
    if (answer.prevIndex <= progress.match && answer.round > progress.matchRound) progress.match = 0
    // Rule 20: ignore stale rejections.
    if (answer.prevIndex <= progress.match) return
    if (progress.isProbing && answer.prevIndex !== progress.next - 1) return
    progress.mismatched(log.lastNotAbove(Math.min(answer.index, answer.prevIndex - 1), answer.hintTerm) + 1)
  }

  #sendSnapshot(progress: Progress, now: number): void {
    const { snapshot } = this.#state.log
    if (snapshot === undefined) return
    const bytes = encodeSnapshot(snapshot)
    progress.snapshotTransfer = { snapshot, bytes, crc: crc32(bytes), offset: 0, sentAt: now }
    this.#sendChunk(progress, progress.snapshotTransfer, now)
  }

  #sendChunk(progress: Progress, transfer: SnapshotTransfer, now: number): void {
    const { snapshot, bytes, crc, offset } = transfer
    const { term, out } = this.#state
    transfer.sentAt = now
    const data = bytes.subarray(offset, offset + chunkBytesMax)
    const head = { type: 'chunk', term, round: ++this.round, sentAt: now, echo: progress.askedAt } as const
    const { index, term: lastTerm } = snapshot
    const size = bytes.length
    const message = { ...head, hasLease: this.hasLease, index, lastTerm, size, crc, offset, data }
    out.send(progress.member, message)
  }

  /** Rule 32. */
  chunked(progress: Progress, answer: ChunkResponse, now: number): void {
    const { snapshotTransfer: transfer } = progress
    if (transfer?.snapshot.index !== answer.index) return
    if (answer.received >= transfer.bytes.length) {
      progress.snapshotTransfer = undefined
      progress.matchRound = this.round
      progress.mismatched(answer.index + 1)
      progress.matched(answer.index)
      return
    }
    const hasProgress = answer.received !== transfer.offset
    transfer.offset = answer.received
    if (hasProgress) this.#sendChunk(progress, transfer, now)
  }
}
