// Calls the healing app of a trusted node, which may be this one.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import type { AppContext } from 'troupe'

type Handler = (input: never, signal: AbortSignal) => unknown
type Poll = { readonly value: unknown } | 'pending'

const pollMs = 1_000
const resultKeptMs = 60_000

export class Peers {
  readonly #app: AppContext
  readonly #handlers = new Map<string, Handler>()
  readonly #jobs = new Map<string, { readonly result: Promise<Poll>; readonly controller: AbortController }>()

  constructor(app: AppContext) {
    this.#app = app
    this.provide('start', (job: { id: string; method: string; input: unknown }) =>
      this.#start(job.id, job.method, job.input),
    )
    this.provide('poll', (id: string) => this.#poll(id))
    this.provide('cancel', (id: string) => this.#jobs.get(id)?.controller.abort())
  }

  provide(method: string, handler: Handler): void {
    const { node, signal } = this.#app
    this.#handlers.set(method, handler)
    node.cluster?.trustedPeers.provide(`healing.${method}`, (input) => handler(input, signal))
  }

  async call<T>(name: string, method: string, input?: unknown): Promise<T> {
    const { node, signal } = this.#app
    if (node.cluster === undefined || name === node.name)
      return (await this.#invoke(method, input, signal)) as T
    return node.cluster.trustedPeers.call(name, `healing.${method}`, input)
  }

  /** For work that outlasts the timeout of a call. It continues if the caller's node stops or is lost. */
  async run<T>(name: string, method: string, input: unknown, signal: AbortSignal): Promise<T> {
    signal.throwIfAborted()
    const id = randomUUID()
    await this.call(name, 'start', { id, method, input })
    for (;;) {
      const result = await this.call<Poll>(name, 'poll', id)
      if (result !== 'pending') return result.value as T
      if (signal.aborted && !this.#app.signal.aborted) await this.call(name, 'cancel', id)
      signal.throwIfAborted()
    }
  }

  async #invoke(method: string, input: unknown, signal: AbortSignal): Promise<unknown> {
    return await this.#handlers.get(method)?.(input as never, signal)
  }

  #start(id: string, method: string, input: unknown): void {
    const controller = new AbortController()
    const signal = AbortSignal.any([controller.signal, this.#app.signal])
    const result = this.#invoke(method, input, signal).then((value) => ({ value }))
    this.#jobs.set(id, { result, controller })
    const expire = (): unknown => setTimeout(() => this.#jobs.delete(id), resultKeptMs).unref()
    result.then(expire, expire)
  }

  #poll(id: string): Promise<Poll> {
    const job = this.#jobs.get(id)
    if (job !== undefined) return Promise.race([job.result, sleep<Poll>(pollMs, 'pending')])
    throw new Fault('node-lost', `Cannot get the result of an action: ${this.#app.nodeName} has restarted`, {
      hint: 'Check whether the action took effect.',
    })
  }
}
