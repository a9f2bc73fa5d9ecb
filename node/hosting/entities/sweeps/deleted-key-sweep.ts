// Finds the entities that were forgotten before their keys had an expiry timer, and has them set one. It runs once for
// a journal, slowly, and goes on after a restart.
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { pingName } from '../../../../runtime/protocol/system-messages.ts'
import { timeoutMsDefault } from '../../../../runtime/protocol/ask-timeout.ts'
import { isKeyStream } from '../../../../runtime/durable/keys/key-archive.ts'
import { DeliveryState } from '../../../../runtime/durable/delivery-state.ts'
import { commitOf } from '../../../../runtime/durable/state/replay.ts'
import { lacksTimedExpiry } from '../../../../runtime/durable/keys/key-expiry.ts'
import { recordsOf } from '../../../../runtime/durable/state/records-of.ts'
import { readLocalNote, writeLocalNote } from '../../../journal/maintenance/local-note.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { Durability } from '../../../../runtime/durable/durable-context.ts'
import type { JournalHead } from '../../../../runtime/contracts/journal.ts'

const firstPauseMs = 600_000
const headsPerPage = 200
/** A journal with fewer pages stores no progress, and is simply read again after each start. */
const pagesPerSave = 10
const progressNote = 'deleted-keys'

interface Progress {
  readonly after?: string | undefined
  readonly isDone?: boolean
}

export interface DeletedKeySweepDeps {
  readonly host: Host
  readonly durability: Durability
  isEntity(path: string): boolean
  warn(message: string): void
}

export class DeletedKeySweep {
  readonly #deps: DeletedKeySweepDeps
  #progress: Progress | undefined
  #pages = 0
  #nextMs: number

  constructor(deps: DeletedKeySweepDeps) {
    this.#deps = deps
    this.#nextMs = deps.host.clock.now() + firstPauseMs
  }

  /** Reads one page if that is due. Never throws. @returns whether the next page is due soon */
  async step(): Promise<boolean> {
    const { host, warn } = this.#deps
    if (host.clock.now() < this.#nextMs || this.#progress?.isDone === true) return false
    this.#nextMs = Infinity
    try {
      await this.#sweepPage()
      this.#nextMs = 0
      return true
    } catch (error) {
      warn(
        `Cannot expire the keys of forgotten entities, and will try again: ${describeThrown(error).message}`,
      )
      this.#nextMs = host.clock.now() + firstPauseMs
      return false
    }
  }

  async #sweepPage(): Promise<void> {
    const { host, durability } = this.#deps
    this.#progress ??= await this.#load()
    if (this.#progress.isDone === true) return
    const heads = await durability.journal.heads(this.#progress.after, headsPerPage)
    for (const head of heads)
      if (await this.#needsTimer(head))
        await refAt(host, head.id).startAsk(pingName, 'keys', timeoutMsDefault).promise
    const progress = heads.length === 0 ? { isDone: true } : { after: heads.at(-1)?.id }
    this.#pages++
    if (heads.length === 0 ? this.#pages > pagesPerSave : this.#pages % pagesPerSave === 0)
      await writeLocalNote(durability, progressNote, progress, host.clock.wall())
    this.#progress = progress
  }

  async #needsTimer({ id, isEnded, snapshotSeq, seq }: JournalHead): Promise<boolean> {
    const { journal, codec } = this.#deps.durability
    if (isEnded || isKeyStream(id) || !this.#deps.isEntity(id)) return false
    const deliveryState = new DeliveryState()
    for await (const record of recordsOf(journal, id, snapshotSeq, seq)) {
      const commit = commitOf(codec, record)
      if ((commit.state ?? commit.events ?? commit.patch) !== undefined) return false
      deliveryState.apply(commit)
    }
    return lacksTimedExpiry(deliveryState.capture())
  }

  async #load(): Promise<Progress> {
    const progress = (await readLocalNote(this.#deps.durability, progressNote)) as Progress | undefined
    if (progress !== undefined) this.#pages = pagesPerSave
    return progress ?? {}
  }
}
