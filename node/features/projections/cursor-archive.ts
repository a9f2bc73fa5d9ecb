// Stores how far a cluster's projection has read each deleted actor, so that its checkpoint has only the live ones.
// A key may be used again, so these cursors are kept for good, in the same way as an actor's delivery marks.
import { KeyArchive, onlyLasting } from '../../../runtime/durable/keys/key-archive.ts'
import { checkpointPrefix } from '../../journal/checkpoint-prefix.ts'
import type { CheckpointContext } from './checkpoint-store.ts'

/** Cursors of deleted actors that are archived together. */
export const cursorBatch = { least: 4, most: 1_024 } as const

export class CursorArchive {
  readonly #context: CheckpointContext
  readonly #marks: KeyArchive
  /** Otherwise, whatever is stored is from before a rebuild. */
  #isInUse: boolean

  constructor(context: CheckpointContext, name: string, isInUse: boolean) {
    this.#context = context
    this.#marks = new KeyArchive(checkpointPrefix + name, context)
    this.#isInUse = isInUse
  }

  /** In a shared journal, one node's instance could find the cursors of another that is ahead of it. */
  get isWritable(): boolean {
    return this.#context.journal.isShared !== true
  }

  /** The last record that was read, or 0. @throws {Fault} those of `Journal.find` */
  async find(actor: string): Promise<number> {
    return this.#isInUse ? ((await this.#marks.findMark(actor))?.upTo ?? 0) : 0
  }

  /** A durable checkpoint must have the effects of these records. @throws {Fault} those of `Journal.append` */
  async add(cursors: ReadonlyMap<string, number>): Promise<void> {
    const nowMs = this.#context.clock.wall()
    if (!this.#isInUse) await this.#marks.clear(onlyLasting, nowMs)
    this.#isInUse = true
    await this.#marks.addMarks(
      Array.from(cursors, ([actor, upTo]) => [actor, { sender: '', upTo }]),
      nowMs,
    )
  }
}
