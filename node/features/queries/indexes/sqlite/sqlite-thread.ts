// Sends statements to the SQLite thread, which starts on first use and answers in order.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { startWithChannel } from '../../../../platform/worker-channel.ts'
import { workerUrl } from '../../../../platform/sqlite-warning.ts'
import type { WorkerChannel } from '../../../../platform/worker-channel.ts'
import type { SqliteReply, SqliteRequest } from './sqlite-file.ts'

const entry = new URL(`./sqlite-entry.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url)

export class SqliteThread {
  readonly #path: string
  readonly #waiting: PromiseWithResolvers<unknown[]>[] = []
  /** The requests of one turn of the event loop go together, because waking the thread costs more than most of them. */
  readonly #unsent: SqliteRequest[] = []
  #channel: WorkerChannel | undefined = undefined
  #isClosing = false

  constructor(path: string) {
    this.#path = path
  }

  run(request: SqliteRequest): Promise<unknown[]> {
    const { worker } = (this.#channel ??= this.#start())
    const result = Promise.withResolvers<unknown[]>()
    if (this.#unsent.push(request) === 1) setImmediate(() => this.#send())
    if (this.#waiting.push(result) === 1) worker.ref()
    return result.promise
  }

  async close(): Promise<void> {
    const { worker, port } = this.#channel ?? {}
    this.#isClosing = true
    worker?.ref()
    this.#send()
    port?.postMessage(null, [])
    if (worker !== undefined) await once(worker, 'exit')
  }

  #send(): void {
    if (this.#unsent.length > 0) this.#channel?.port.postMessage(this.#unsent.splice(0), [])
  }

  #start(): WorkerChannel {
    const { worker, port } = startWithChannel(
      (workerPort) =>
        new Worker(workerUrl(entry), {
          name: 'troupe-indexes',
          workerData: { path: this.#path, port: workerPort },
          transferList: [workerPort],
        }),
      (replies: readonly SqliteReply[]) => {
        for (const reply of replies) {
          const result = this.#waiting.shift()
          if ('rows' in reply) result?.resolve(reply.rows)
          else result?.reject(new Error(reply.error))
        }
        if (this.#waiting.length === 0 && !this.#isClosing) worker.unref()
      },
    )
    let failure: unknown = new Error('its thread has ended')
    worker.on('error', (error) => (failure = error))
    worker.on('exit', () => {
      this.#channel = undefined
      this.#unsent.length = 0
      for (const { reject } of this.#waiting.splice(0)) reject(failure)
    })
    return { worker, port }
  }
}
