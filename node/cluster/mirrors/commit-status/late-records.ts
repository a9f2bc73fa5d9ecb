// Knows the records of former owners that this node is still storing. The journal lists a record only once it is synced,
// so whoever lists a shard after a change of owner must wait for them.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { unitAt } from '../ownership.ts'
import type { ReplicationContext } from '../replication-context.ts'

export type ShardEpoch = readonly [key: string, epoch: number]

export interface LateRecord {
  readonly id: string
  readonly key: string
  /** Resolves when the append has succeeded or failed. */
  readonly ended: Promise<unknown>
}

interface Batch {
  readonly from: number
  readonly records: readonly { readonly id: string }[]
  readonly ended: Promise<unknown>
}

export class LateRecords {
  readonly #deps: ReplicationContext
  /** All received records whose appends have not ended, whoever owns them now. */
  readonly #batches = new Set<Batch>()

  constructor(deps: ReplicationContext) {
    this.#deps = deps
  }

  /** Call for each batch of records that a peer has sent. */
  storing(from: number, records: Batch['records'], ended: Promise<unknown>): void {
    const batch = { from, records, ended }
    this.#batches.add(batch)
    void ended.then(() => this.#batches.delete(batch))
  }

  /** Those of these shards. No more can arrive, because a former owner's copies are closed. */
  of(keys: readonly string[]): LateRecord[] {
    const { appends, member, ownership } = this.#deps
    const wanted = new Set(keys)
    const lateKeyOf = (id: string, from: number): string[] => {
      const key = ownership.keyOf(id) ?? ''
      return wanted.has(key) && ownership.ofKey(key, from) === undefined ? [key] : []
    }
    const received = [...this.#batches].flatMap(({ from, records, ended }) =>
      records.flatMap(({ id }) => lateKeyOf(id, from).map((key) => ({ id, key, ended }))),
    )
    if (appends === undefined) return received
    // This node can be the former owner itself.
    const own = [...appends.uncommitted.ids()].flatMap((id) =>
      lateKeyOf(id, member()).map((key) => ({ id, key, ended: appends.settled([id]) })),
    )
    return [...received, ...own]
  }

  /**
   * Resolves once this node knows of these epochs, and its journal can get no more records of earlier owners.
   * @throws {Fault} `copies-refused`
   */
  async ended(shards: readonly ShardEpoch[]): Promise<void> {
    const { catchUp, facts } = this.#deps
    const isBehind = (): boolean => shards.some(([key, epoch]) => (unitAt(facts(), key)?.epoch ?? 0) < epoch)
    if (isBehind()) await new Promise<void>((resolve) => catchUp(resolve))
    if (isBehind())
      throw new Fault(
        'copies-refused',
        "Cannot list a shard's records: this node does not know its owner yet",
        {
          hint: 'Check its link to the council with "doctor".',
        },
      )
    await Promise.all(this.of(shards.map(([key]) => key)).map(({ ended }) => ended))
  }
}
