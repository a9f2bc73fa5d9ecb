// A worker thread that holds one object, and runs its methods one at a time. The thread starts on first use.
import { getEnvironmentData, MessageChannel, Worker } from 'node:worker_threads'
import { Fault, Mutex } from 'troupe'
import { outcomeOf, valueOf } from './messages.ts'
import type { MessagePort } from 'node:worker_threads'
import type { Call, Outcome, ThreadData } from './messages.ts'

const entry = new URL(`./thread-entry.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url)

type Method<T, K extends keyof T> = Extract<T[K], (...args: never[]) => unknown>

interface Channel {
  readonly worker: Worker
  readonly port: MessagePort
  readonly answered: Int32Array
}

export class GraphThread<T> {
  readonly #job: ThreadData['job']
  readonly #mutex = new Mutex()
  #channel: Channel | undefined
  #next = Promise.withResolvers<Call | Outcome>()
  #isClosed = false

  constructor(job: ThreadData['job']) {
    this.#job = job
  }

  /** `answer` serves the questions that the method asks of the main thread. */
  call<K extends keyof T & string>(
    method: K,
    args: Parameters<Method<T, K>>,
    answer?: (question: Call) => unknown,
  ): Promise<Awaited<ReturnType<Method<T, K>>>> {
    return this.#mutex.run(() => this.#exchange({ method, args }, answer)) as never
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#channel?.worker.terminate()
  }

  async #exchange(call: Call, answer?: (question: Call) => unknown): Promise<unknown> {
    if (this.#isClosed) throw unavailable('the graph is closed')
    const { worker, port, answered } = (this.#channel ??= this.#start())
    this.#next = Promise.withResolvers()
    port.postMessage(call, [])
    worker.ref()
    for (;;) {
      const message = await this.#next.promise
      if (!('method' in message)) {
        if (!this.#isClosed) worker.unref()
        return valueOf(message)
      }
      this.#next = Promise.withResolvers()
      port.postMessage(await outcomeOf(() => answer?.(message)), [])
      Atomics.store(answered, 0, 1)
      Atomics.notify(answered, 0)
    }
  }

  #start(): Channel {
    // A worker inherits `--input-type`, which Node.js refuses for an entry file but not for an import.
    // Troupe's commands have a prelude that hides the warning about SQLite.
    const prelude = (getEnvironmentData('troupe.thread-prelude') as string | undefined) ?? ''
    const script = `${prelude}; await import(${JSON.stringify(entry.href)})`
    const source = new URL(`data:text/javascript,${encodeURIComponent(script)}`)
    // Under `--watch`, Node.js posts its own messages to `parentPort`, so the thread gets a private channel.
    const { port1: port, port2 } = new MessageChannel()
    const answered = new Int32Array(new SharedArrayBuffer(4))
    const workerData: ThreadData = { job: this.#job, port: port2, answered }
    const worker = new Worker(source, {
      name: `troupe-graph-${this.#job}`,
      workerData,
      transferList: [port2],
    })
    let problem = 'the graph is closed'
    port.on('message', (message: Call | Outcome) => this.#next.resolve(message))
    port.unref()
    worker.on('error', (error) => (problem = String(error)))
    worker.on('exit', () => {
      const { code, message, hint } = unavailable(problem)
      this.#channel = undefined
      this.#next.resolve({ error: { code, message, hint } })
    })
    return { worker, port, answered }
  }
}

function unavailable(problem: string): Fault {
  return new Fault('graph-unavailable', `A thread of the graph has ended: ${problem}`, {
    hint: 'Retry in a moment.',
  })
}
