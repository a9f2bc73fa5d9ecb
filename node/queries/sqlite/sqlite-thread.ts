// Sends statements to the SQLite thread, which starts on first use and answers in order.
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { startWithChannel } from '../../platform/worker-channel.ts'
import type { WorkerChannel } from '../../platform/worker-channel.ts'
import type { SqliteRequest } from './sqlite-file.ts'

const entry = new URL(`./sqlite-entry.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url)

export class SqliteThread {
  readonly #path: string
  readonly #waiting: PromiseWithResolvers<unknown[]>[] = []
  #channel: WorkerChannel | undefined = undefined
  #isClosing = false

  constructor(path: string) {
    this.#path = path
  }

  run(request: SqliteRequest): Promise<unknown[]> {
    const { worker, port } = (this.#channel ??= this.#start())
    const result = Promise.withResolvers<unknown[]>()
    port.postMessage(request, [])
    if (this.#waiting.push(result) === 1) worker.ref()
    return result.promise
  }

  async close(): Promise<void> {
    const { worker, port } = this.#channel ?? {}
    this.#isClosing = true
    worker?.ref()
    port?.postMessage(null, [])
    if (worker !== undefined) await once(worker, 'exit')
  }

  #start(): WorkerChannel {
    // A worker inherits `--input-type`, which Node.js refuses for an entry file but not for an import.
    const source = `import ${JSON.stringify(entry.href)}`
    const { worker, port } = startWithChannel(
      (workerPort) =>
        new Worker(new URL(`data:text/javascript,${encodeURIComponent(source)}`), {
          name: 'troupe-indexes',
          workerData: { path: this.#path, port: workerPort },
          transferList: [workerPort],
        }),
      ({ rows, error }: { rows: unknown[]; error?: string }) => {
        const result = this.#waiting.shift()
        if (this.#waiting.length === 0 && !this.#isClosing) worker.unref()
        if (error === undefined) result?.resolve(rows)
        else result?.reject(new Error(error))
      },
    )
    let failure: unknown = new Error('its thread has ended')
    worker.on('error', (error) => (failure = error))
    worker.on('exit', () => {
      this.#channel = undefined
      for (const { reject } of this.#waiting.splice(0)) reject(failure)
    })
    return { worker, port }
  }
}
