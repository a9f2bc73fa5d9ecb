// Stores a projection's state and position atomically in the journal, with a single writer.
import { Fault } from '../../../runtime/faults/fault.ts'
import { checkpointPrefix } from '../../journal/checkpoint-prefix.ts'
import type { ClusterReaderContext } from './cluster-reader.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'

/** Everything needed to resume a projection. */
export interface Progress {
  /** Position of the next record. */
  readonly next: number
  /** How many of its events are applied already. */
  readonly index: number
  readonly state: unknown
  /** Total events applied and skipped. */
  readonly applied: number
  readonly skipped: number
  /** Cluster scope only: the last processed event of each actor. */
  readonly actors?: Map<string, readonly [seq: number, index: number]>
  /** Whether `actors` lacks the deleted actors that are in the `CursorArchive`. */
  readonly hasArchive?: boolean | undefined
  /** Node scope only: see `JournalReader.tipAtLastGap`. */
  readonly tipAtLastGap?: number | undefined
}

export interface CheckpointContext extends ClusterReaderContext {
  readonly codec: CommitCodec
}

export class CheckpointStore {
  readonly name: string
  readonly version: number
  readonly #context: CheckpointContext
  #epoch = 0
  #seq = 0

  constructor(context: CheckpointContext, name: string, version: number) {
    this.#context = context
    this.name = name
    this.version = version
  }

  get #id(): string {
    return `${checkpointPrefix}${this.name}`
  }

  /**
   * Claims exclusive write access and reads the latest checkpoint.
   * @returns undefined if there is none or it has a lower version
   * @throws {Fault} `projection-outdated` `journal-damaged` `journal-failed` `journal-closed`
   */
  async claim(): Promise<Progress | undefined> {
    let last: JournalRecord | undefined
    const claim = await this.#context.journal.recover(this.#id, undefined, (records) => {
      last = records.findLast(({ kind }) => kind === 'whole') ?? last
    })
    this.#epoch = claim.epoch
    this.#seq = claim.seq
    return last === undefined ? undefined : this.#progressIn(last)
  }

  /**
   * Serializes a checkpoint into a new buffer.
   * @throws {Fault} `payload-unencodable` `payload-too-large`
   */
  pack(progress: Progress): Uint8Array {
    const state = { version: this.version, data: { ...progress } }
    return this.#context.codec.encode({ state }, `save the projection "${this.name}"`).slice()
  }

  /** @throws {Fault} `frame-malformed` */
  unpack(bytes: Uint8Array): Progress {
    // The bytes come from `pack`.
    return this.#context.codec.decode(bytes).state?.data as Progress
  }

  /**
   * Replaces the stored checkpoint and resolves once it is durable.
   * @throws {Fault} those of `Journal.append`
   */
  write(body: Uint8Array): Promise<void> {
    return this.#context.journal.isShared === true ? this.#writeShared(body) : this.#append(body)
  }

  /** Instances on several nodes read the same feed, so the checkpoint of any of them is valid for all. */
  async #writeShared(body: Uint8Array): Promise<void> {
    for (;;) {
      try {
        return await this.#append(body)
      } catch (error) {
        if (!Fault.is(error) || error.code !== 'journal-fenced') throw error
      }
      try {
        await this.claim()
      } catch (error) {
        // Without the claim, a retry cannot overwrite the checkpoint of a newer version.
        this.release()
        if (!Fault.is(error) || error.code !== 'journal-fenced') throw error
      }
    }
  }

  #append(body: Uint8Array): Promise<void> {
    const { journal, clock } = this.#context
    const seq = this.#seq + 1
    return new Promise((resolve, reject) => {
      journal.append(
        {
          id: this.#id,
          epoch: this.#epoch,
          seq,
          kind: 'whole',
          atMs: clock.wall(),
          body,
          tags: [],
          keepFrom: seq,
        },
        (fault) => {
          if (fault !== undefined) {
            reject(fault)
            return
          }
          this.#seq = seq
          resolve()
        },
      )
    })
  }

  release(): void {
    this.#context.journal.release(this.#id, this.#epoch)
  }

  #progressIn({ body, seq }: JournalRecord): Progress | undefined {
    const { state } = this.#context.codec.decode(body)
    if (state !== undefined && state.version < this.version) return undefined
    if (state !== undefined && state.version > this.version) throw this.#outdated(state.version)
    if (isProgress(state?.data)) return state.data
    throw new Fault(
      'journal-damaged',
      `Cannot resume the projection "${this.name}": its record ${seq} holds no state and position`,
      { hint: 'Start it under another name to rebuild it.', details: { seq } },
    )
  }

  #outdated(version: number): Fault {
    return new Fault(
      'projection-outdated',
      `Cannot resume the projection "${this.name}": version ${version} has written its state, this is version ${this.version}`,
      { hint: 'Run the newer code, or raise this version to rebuild the projection.' },
    )
  }
}

function isProgress(data: unknown): data is Progress {
  const { next, index, applied, skipped } = Object(data) as Record<string, unknown>
  return (
    [next, index, applied, skipped].every((number) => Number.isSafeInteger(number)) && 'state' in Object(data)
  )
}
