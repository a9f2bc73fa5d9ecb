// Sends the index row of each commit to the shard's other mirrors, which would otherwise replay the entity.
//
// Rows travel with the answer to a mirror's next check, or else in a batch. A lost row only costs that replay.
import { inSyncMembers, shardKey } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import { typeOf } from '../indexes/entity-write.ts'
import { decodedRecordBytes } from '../indexes/record-writes.ts'
import { decodeFields, encodeWithWords } from '../indexes/row-data.ts'
import { committedRowsCall } from './freshness-calls.ts'
import type { Alarm, Clock } from '../../../../runtime/contracts/clock.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { IndexUpdate } from '../../../../runtime/contracts/query.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { CommittedRow } from './freshness-calls.ts'

/** Well below the time after which a mirror's index replays a record. */
const batchMs = 400
/** A mirror that takes no rows gets no further ones beyond this. */
const waitingBytesMost = 524_288
const rowOverheadBytes = 100

export interface CommittedRowsDeps {
  readonly clock: Clock
  readonly cluster: Cluster
  readonly codec: CommitCodec
  signatureOf(type: string): string
  /** Gives a row to this node's index. */
  store(update: IndexUpdate): void
}

interface Queue {
  rows: CommittedRow[]
  bytes: number
}

export class CommittedRows {
  readonly #deps: CommittedRowsDeps
  /** By member. A queue exists while its batches are being sent. */
  readonly #queues = new Map<number, Queue>()
  readonly #alarms = new Set<Alarm>()
  #isClosed = false

  constructor(deps: CommittedRowsDeps) {
    this.#deps = deps
  }

  /** Call with the update of a local entity, which follows its commit. */
  send([path, seq, fields]: IndexUpdate): void {
    const { cluster, codec, signatureOf } = this.#deps
    const { facts } = cluster
    const shard = facts.shardOf(path)
    const holders = shard === undefined ? [] : inSyncMembers(facts, facts.replicas(shardKey(shard.shard)))
    if (holders.length < 2 || this.#isClosed) return
    let data: Uint8Array | null
    try {
      data = fields && encodeWithWords(codec, path, fields)
    } catch {
      // The index reports the entity.
      return
    }
    if (data !== null && data.byteLength > decodedRecordBytes) return
    // Each copy has its own offset. A copy with an offset finds the row outdated, and replays the entity.
    const row: CommittedRow = [path, seq % numberingSpan, signatureOf(typeOf(path)), data]
    for (const { number } of holders) if (number !== cluster.member) this.#enqueue(number, row)
  }

  /** Removes the rows that wait for a member. */
  takeFor(member: number): readonly CommittedRow[] {
    const queue = this.#queues.get(member)
    if (queue === undefined) return []
    queue.bytes = 0
    return queue.rows.splice(0)
  }

  receive(rows: readonly CommittedRow[]): void {
    const { codec, signatureOf, store } = this.#deps
    for (const [path, seq, signature, data] of rows)
      if (signature === signatureOf(typeOf(path)))
        // The row may be a slice of a much larger buffer.
        store([path, seq, data && decodeFields(codec, new Uint8Array(data))])
  }

  close(): void {
    this.#isClosed = true
    for (const alarm of this.#alarms) alarm.cancel()
  }

  #enqueue(member: number, row: CommittedRow): void {
    let queue = this.#queues.get(member)
    if (queue === undefined) {
      this.#queues.set(member, (queue = { rows: [], bytes: 0 }))
      this.#scheduleBatch(member)
    }
    if (queue.bytes >= waitingBytesMost) return
    queue.rows.push(row)
    queue.bytes += rowOverheadBytes + (row[3]?.byteLength ?? 0)
  }

  #scheduleBatch(member: number): void {
    const { clock } = this.#deps
    if (this.#isClosed) return
    const alarm = clock.alarm(clock.now() + batchMs, () => {
      this.#alarms.delete(alarm)
      void this.#sendBatch(member)
    })
    this.#alarms.add(alarm)
  }

  async #sendBatch(member: number): Promise<void> {
    const rows = this.takeFor(member)
    if (rows.length === 0) return void this.#queues.delete(member)
    await this.#deps.cluster.calls.ask(member, committedRowsCall, rows).catch(() => undefined)
    this.#scheduleBatch(member)
  }
}
