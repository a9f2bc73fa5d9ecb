// The council's log in PostgreSQL: appends commands, and applies those of all nodes to the local replica in order.
import { randomUUID } from 'node:crypto'
import { coalesce } from '../../../../runtime/base/coalesce.ts'
import { rolledBack } from '../continuity.ts'
import type { CommitResult, CouncilMachine } from '../../../../runtime/cluster/council/council.ts'
import type { CouncilBackend, LogEntry } from './council-backend.ts'

export interface CommandLogEvents {
  applied(index: number): void
  /** The replica cannot continue. */
  failed(fault: Error): void
}

export class CommandLog {
  applied = 0
  /** Applies everything that was committed before the call. */
  readonly catchUp: () => Promise<void> = coalesce(() => this.#readAll())
  readonly #backend: CouncilBackend
  readonly #machine: CouncilMachine
  readonly #events: CommandLogEvents
  /** By the id of a pending proposal; undefined until it is applied. */
  readonly #answers = new Map<string, CommitResult | undefined>()
  #lastId: string | undefined
  #isClosed = false

  constructor(backend: CouncilBackend, machine: CouncilMachine, events: CommandLogEvents) {
    this.#backend = backend
    this.#machine = machine
    this.#events = events
  }

  /** Replays the log on a scratch replica, so that the node does not react to past changes. */
  async load(scratch: CouncilMachine): Promise<void> {
    const history = new CommandLog(this.#backend, scratch, { applied: () => {}, failed: () => {} })
    await history.catchUp()
    this.applied = history.applied
    this.#lastId = history.#lastId
    this.#machine.restore(scratch.snapshot(), this.applied)
  }

  /** @param retry repeats a step after a failure, which is safe because the id deduplicates it */
  async append(
    command: Uint8Array,
    retry: (step: () => Promise<number>) => Promise<number>,
    id: string = randomUUID(),
  ): Promise<CommitResult> {
    this.#answers.set(id, undefined)
    try {
      const index = await retry(async () => {
        const committed = this.#answers.get(id)?.index ?? (await this.#backend.propose(id, command))
        if (this.#answers.get(id) === undefined) await this.catchUp()
        return committed
      })
      return this.#answers.get(id) ?? { index, answer: new Uint8Array(0), isAnswerLost: true }
    } finally {
      this.#answers.delete(id)
    }
  }

  close(): void {
    this.#isClosed = true
  }

  async #readAll(): Promise<void> {
    for (;;) {
      const { lastIndex, snapshotIndex, entries } = await this.#backend.readPage(this.applied)
      const hasNext = entries.some(({ index }) => index === this.applied + 1)
      if (snapshotIndex > this.applied && (this.applied === 0 || !hasNext)) await this.#restore(snapshotIndex)
      else this.#update(() => this.#apply(entries, lastIndex))
      if (this.#isClosed || this.applied >= lastIndex) return
    }
  }

  #apply(entries: readonly LogEntry[], lastIndex: number): void {
    const newest = entries.at(-1)?.index ?? 0
    if (lastIndex < this.applied || (lastIndex > this.applied && newest <= this.applied)) throw this.#lost()
    for (const { index, id, command } of entries) {
      if (index === this.applied && id === (this.#lastId ?? id)) continue
      if (index !== this.applied + 1) throw this.#lost()
      this.applied = index
      this.#lastId = id
      if (this.#backend.continuity !== undefined) this.#backend.continuity.entry = { index, id }
      const answer = this.#machine.apply(index, new Uint8Array(command))
      if (this.#answers.has(id)) this.#answers.set(id, { index, answer, isAnswerLost: false })
    }
  }

  #lost(): Error {
    return this.#backend.continuity?.lost('cluster commands') ?? rolledBack('cluster commands')
  }

  /** Does nothing if the snapshot is replaced meanwhile. */
  async #restore(index: number): Promise<void> {
    const chunks: Uint8Array[] = []
    for (let offset = 0; ;) {
      const chunk = await this.#backend.readSnapshot(index, offset)
      if (chunk === undefined) return
      chunks.push(chunk.bytes)
      offset += chunk.bytes.byteLength
      if (chunk.isLast) break
    }
    this.#update(() => {
      this.applied = index
      this.#lastId = undefined
      this.#machine.restore(new Uint8Array(Buffer.concat(chunks)), index)
    })
  }

  #update(change: () => void): void {
    if (this.#isClosed) return
    try {
      change()
    } catch (error) {
      this.#events.failed(error as Error)
      throw error
    }
    this.#events.applied(this.applied)
  }
}
