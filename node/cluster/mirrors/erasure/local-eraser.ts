// Removes erased actors from this node's files, in the background and several at a time.
import { appendTo } from '../../../../runtime/durable/stream-writes.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'
import { streamsWithin } from '../../../journal/end-subtree.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Erasure, ErasureLog } from './erasure-log.ts'
import type { Journal, JournalHead, JournalRecord } from '../../../../runtime/contracts/journal.ts'

export interface LocalEraserDeps {
  /** The local journal, without replication. */
  readonly journal: Journal
  readonly clock: Clock
  readonly log: ErasureLog
  /** Removes these streams from the files beside the journal: diverged copies and indexes. */
  removeDerived(ids: readonly string[]): Promise<void>
  /** Called when erasures have been added to the log. */
  erased(): void
}

export class LocalEraser {
  readonly #deps: LocalEraserDeps
  readonly #waiting = new Map<string, Erasure>()
  #isRunning = false
  #failure: string | undefined = undefined

  constructor(deps: LocalEraserDeps) {
    this.#deps = deps
  }

  get isBusy(): boolean {
    return this.#waiting.size > 0
  }

  /**
   * Starts those that are not in the log yet. The caller repeats the offer until all are done.
   * @returns null if all are done, otherwise why not
   */
  async offer(erasures: readonly Erasure[]): Promise<string | null> {
    let isDone = true
    for (const erasure of erasures) {
      if (!this.#waiting.has(erasure.id) && (await this.#deps.log.has(erasure))) continue
      this.#waiting.set(erasure.id, erasure)
      isDone = false
    }
    if (isDone) return null
    if (!this.#isRunning) void this.#run()
    return this.#failure ?? 'it is still rewriting its files'
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    try {
      while (this.#waiting.size > 0) await this.#erase([...this.#waiting.values()])
      this.#failure = undefined
    } catch (error) {
      this.#failure = describeThrown(error).message
    }
    this.#isRunning = false
  }

  async #erase(erasures: readonly Erasure[]): Promise<void> {
    const { journal, log } = this.#deps
    const ids: string[] = []
    for (const { path, ended, epoch } of erasures) {
      const bounds = new Map(ended)
      for (const id of await streamsWithin(journal, path)) {
        await endIfOlder(this.#deps, id, bounds.get(id) ?? epoch)
        ids.push(id)
      }
    }
    if (ids.length > 0) {
      await this.#deps.removeDerived(ids)
      await journal.purge?.(ids)
    }
    await log.add(erasures)
    for (const { id } of erasures) this.#waiting.delete(id)
    this.#deps.erased()
  }
}

/** An in-sync mirror has received the tombstone. Any other copy gets one of its own, and is reset when it is needed. */
export async function endIfOlder(
  { journal, clock }: Pick<LocalEraserDeps, 'journal' | 'clock'>,
  id: string,
  bound: number,
): Promise<void> {
  const older = await findOlder(journal, id, bound)
  if (older === undefined) return
  const { head, last } = older
  const owner = head.epoch
  await journal.follow(id, owner)
  try {
    // Fails if replication has added a record since.
    const seq = head.seq + 1
    const tombstone = { id, seq, kind: 'end', body: new Uint8Array(0), tags: [] } as const
    await appendTo(journal, { ...tombstone, owner, epoch: last?.epoch ?? owner, atMs: clock.wall() })
  } finally {
    journal.release(id, owner)
  }
}

/** The end of a stream that is still readable, although it was last written before the bound. */
export async function findOlder(
  journal: Journal,
  id: string,
  bound: number,
): Promise<{ readonly head: JournalHead; readonly last: JournalRecord | undefined } | undefined> {
  const head = await journal.head(id)
  if (head === undefined || head.isEnded) return undefined
  const [last] = await journal.read(id, head.seq, 1)
  return last !== undefined && last.epoch >= bound ? undefined : { head, last }
}
