// Sends a node's entries to the log in order and in batches, and retries each batch until it is durable.
import { randomUUID } from 'node:crypto'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { tileSize } from './tile.ts'
import type { AppContext } from 'troupe'

/** Bytes of ledger entries that a node queues while the log is unreachable. */
const ledgerQueueBytesMax = 32 * 1024 * 1024
const batchBytes = 512 * 1024

interface Batch {
  readonly entries: string[]
  readonly written: PromiseWithResolvers<number[]>
  bytes: number
}

export class Writer {
  readonly #id = randomUUID()
  readonly #app: Pick<AppContext, 'log' | 'signal'>
  readonly #send: (batch: string) => Promise<number[]>
  readonly #queue: Batch[] = []
  /** The batch that still accepts entries. */
  #open: Batch | undefined
  #sequence = 0
  #bytes = 0

  constructor(app: Pick<AppContext, 'log' | 'signal'>, send: (batch: string) => Promise<number[]>) {
    this.#app = app
    this.#send = send
  }

  get pending(): number {
    return this.#queue.reduce((sum, { entries }) => sum + entries.length, 0)
  }

  /** Waits for the entries that are queued now. Their own callers receive any failure. */
  async flushed(): Promise<void> {
    await this.#queue.at(-1)?.written.promise.catch(() => {})
  }

  write(json: string): Promise<{ index: number }> {
    if (this.#bytes + json.length > ledgerQueueBytesMax) {
      throw new Fault(
        'ledger-full',
        `Cannot queue more than ${ledgerQueueBytesMax} bytes of ledger entries`,
        {
          hint: 'Await appends, and check that the cluster has a quorum.',
        },
      )
    }
    const batch = this.#open ?? this.#openBatch()
    const position = batch.entries.push(json) - 1
    batch.bytes += json.length
    this.#bytes += json.length
    if (batch.entries.length === tileSize || batch.bytes >= batchBytes) this.#open = undefined
    return batch.written.promise.then((indexes) => ({ index: indexes[position] as number }))
  }

  #openBatch(): Batch {
    this.#open = { entries: [], bytes: 0, written: Promise.withResolvers() }
    if (this.#queue.push(this.#open) === 1) void this.#drain()
    return this.#open
  }

  async #drain(): Promise<void> {
    for (let batch = this.#queue[0]; batch !== undefined; batch = this.#queue[0]) {
      await nextTurn()
      if (this.#open === batch) this.#open = undefined
      await this.#deliver(batch)
      this.#bytes -= batch.bytes
      this.#queue.shift()
    }
  }

  /** When `send` gives up, callers stop waiting but their entries stay queued. */
  async #deliver({ entries, written }: Batch): Promise<void> {
    const { log, signal } = this.#app
    const text = [this.#id, this.#sequence++, ...entries].join('\n')
    for (;;) {
      try {
        written.resolve(await this.#send(text))
        return
      } catch (cause) {
        const fault = new Fault(
          'ledger-unavailable',
          `Cannot append to the ledger: ${(cause as Error).message}`,
          {
            hint: 'The entry stays queued while this node runs. Retry only entries that have an id.',
            outcome: 'unknown',
            cause,
          },
        )
        for (const batch of this.#queue) batch.written.reject(fault)
        this.#open = undefined
        log.warn(fault.message, { pending: this.pending })
        if (signal.aborted) return
        await sleep(5_000, undefined, { signal }).catch(() => {})
      }
    }
  }
}
