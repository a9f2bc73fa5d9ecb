// A copy of an entity's committed state on a node that has watchers, kept current by replaying its records.
import { commitOf, rebuildState } from '../../../runtime/durable/state/replay.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { liveUnavailable } from './live-node.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { Replay, StoredRecord } from '../../../runtime/durable/state/replay.ts'
import type { RecordClient } from './record-client.ts'

export interface LiveEntity {
  readonly definition: ActorDefinition
  readonly key: string
  readonly path: string
}

export interface CommittedState {
  /** The number of the entity's last record; 0 if it has none. */
  readonly version: number
  /** Valid until the next `read`. */
  readonly state: unknown
  readonly hasData: boolean
  readonly deliveryState: Replay['deliveryState']
}

export class StateReplica {
  /** Of the records that the state was built from. */
  bytes = 0
  onFailure: ((fault: Fault) => void) | undefined
  readonly #entity: LiveEntity
  readonly #records: RecordClient
  readonly #codec: CommitCodec
  #replay: Replay | undefined
  #lastAtMs = 0

  constructor(entity: LiveEntity, records: RecordClient, codec: CommitCodec) {
    this.#entity = entity
    this.#records = records
    this.#codec = codec
  }

  /** Calls must not overlap. @throws {Fault} those of `RecordClient.read` and `rebuildState` */
  async read(): Promise<CommittedState> {
    try {
      const { definition, key, path: id } = this.#entity
      const known = this.#replay
      const isContinued =
        known !== undefined &&
        (await this.#readFrom(known.seq + 1, (record) =>
          known.take(record, commitOf(this.#codec, record)),
        )) &&
        !known.hasGap
      this.#replay = undefined
      this.#replay = isContinued
        ? known.check()
        : await rebuildState(
            { definition, id, fresh: () => definition.spec.state?.(key) },
            this.#codec,
            async (from, take) => {
              if (!(await this.#readFrom(from === 'start' ? 1 : from, take)))
                throw liveUnavailable(id, 'its records are incomplete')
            },
          )
      return {
        version: this.#replay.seq,
        state: this.#replay.state,
        hasData: this.#replay.hasData,
        deliveryState: this.#replay.deliveryState,
      }
    } catch (error) {
      if (Fault.is(error)) this.onFailure?.(error)
      throw error
    }
  }

  /** Compares the last `read` with the stored records. After an erasure, they may have the same numbers but later times. */
  async compare(): Promise<'current' | 'behind' | 'replaced'> {
    const [seq, atMs] = [this.#replay?.seq ?? 0, this.#lastAtMs]
    const { lastSeq, records } = await this.#records.read({ path: this.#entity.path, from: seq })
    const [last] = records
    if (last?.seq !== seq || last.atMs > atMs || last.body.byteLength === 0) return 'replaced'
    return lastSeq === seq ? 'current' : 'behind'
  }

  /** Records that are written meanwhile wait for the next read. @returns false if the owner has fewer than expected */
  async #readFrom(start: number | 'snapshot', take: (record: StoredRecord) => void): Promise<boolean> {
    let seq = start === 'snapshot' ? 0 : start - 1
    let endSeq: number | undefined
    for (let from = start; ; from = seq + 1) {
      const { lastSeq, records } = await this.#records.read({ path: this.#entity.path, from })
      endSeq ??= lastSeq
      if (lastSeq < seq) return false
      for (const record of records) {
        this.bytes = record.body.byteLength + (record.kind === 'commit' ? this.bytes : 0)
        this.#lastAtMs = record.atMs
        take(record)
      }
      seq = records.at(-1)?.seq ?? seq
      if (seq >= endSeq || records.length === 0) return seq >= endSeq
    }
  }
}
