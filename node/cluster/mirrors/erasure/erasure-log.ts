// The erasures that this node has carried out, in a stream of its journal that is not replicated.
import { appendTo } from '../../../../runtime/durable/stream-writes.ts'
import { digestOf } from '../../../../runtime/durable/keys/digest.ts'
import { isPath } from '../../../../runtime/contracts/path.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Durability } from '../../../../runtime/durable/durable-context.ts'
import type { EndedStreams } from '../../../journal/end-subtree.ts'
import type { JournalRecord } from '../../../../runtime/contracts/journal.ts'

const streamId = '$erasures'
const format = 1

export interface Erasure {
  readonly id: string
  readonly path: string
  /** A copy of one of these streams is erased if its last record has a lower epoch. */
  readonly ended: EndedStreams
  /** The same bound for all other streams within the path. */
  readonly epoch: number
}

export class ErasureLog {
  readonly #durability: Durability
  readonly #clock: Clock

  constructor(durability: Durability, clock: Clock) {
    this.#durability = durability
    this.#clock = clock
  }

  async has({ id }: Erasure): Promise<boolean> {
    return (await this.#durability.journal.find(streamId, `$erasure:${id}`)) !== undefined
  }

  async lastOf(path: string): Promise<Erasure | undefined> {
    const record = await this.#durability.journal.find(streamId, pathTag(path))
    return record && this.#erasureIn(record)
  }

  /** Erasures are numbered from 1. */
  async after(count: number, countMax: number): Promise<Erasure[]> {
    const records = await this.#durability.journal.read(streamId, count + 1, countMax)
    return records.map((record) => this.#erasureIn(record))
  }

  /** Must not run concurrently. @throws {Fault} those of `Journal.append` */
  async add(erasures: readonly Erasure[]): Promise<void> {
    const { journal, codec } = this.#durability
    const { epoch, seq } = await journal.recover(streamId, undefined, () => {})
    const appended = erasures.map((data, index) =>
      appendTo(journal, {
        id: streamId,
        epoch,
        seq: seq + index + 1,
        // A claim reads only the last record of this kind.
        kind: 'whole',
        atMs: this.#clock.wall(),
        tags: [`$erasure:${data.id}`, pathTag(data.path)],
        body: codec.encode({ state: { version: format, data } }, 'record an erasure'),
      }),
    )
    await Promise.all(appended).finally(() => journal.release(streamId, epoch))
  }

  #erasureIn({ body }: JournalRecord): Erasure {
    return this.#durability.codec.decode(body).state?.data as Erasure
  }
}

export function parseErasures(input: unknown): readonly Erasure[] | undefined {
  return Array.isArray(input) && input.every(isErasure) ? input : undefined
}

function isErasure(value: unknown): value is Erasure {
  const { id, path, ended, epoch } = Object(value) as Record<string, unknown>
  const hasNames = typeof id === 'string' && id.length <= 64 && typeof path === 'string' && isPath(path)
  return hasNames && Number.isSafeInteger(epoch) && Array.isArray(ended) && ended.every(isEndedStream)
}

function isEndedStream(value: unknown): boolean {
  return Array.isArray(value) && typeof value[0] === 'string' && Number.isSafeInteger(value[1])
}

function pathTag(path: string): string {
  return `$erased:${digestOf(path)}`
}
