// Calls between the instances of one app on the trusted nodes, including this one.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { TrustedPeers } from '../../cluster/authorization/trusted-peers.ts'
import type { Tenancy } from '../../../runtime/cell/tenants/tenancy.ts'

/** The signal aborts when the app stops, or when the caller of `run` cancels. */
export type PeerHandler = (input: never, signal: AbortSignal) => unknown
type Poll = { readonly value: unknown } | 'pending'

interface PeerNode {
  readonly name: string
  readonly runtime?: { readonly host: { readonly tenancy: Tenancy | undefined } }
  readonly cluster: { readonly trustedPeers: TrustedPeers } | undefined
}

const pollMs = 1_000
const resultKeptMs = 60_000
const jobMethods: readonly string[] = ['start', 'poll', 'cancel']

/** Operators and untrusted nodes can neither make nor trace these calls. */
export class Peers {
  readonly #node: PeerNode
  readonly #app: string
  readonly #stopped: AbortSignal
  readonly #handlers = new Map<string, PeerHandler>()
  readonly #jobs = new Map<string, { readonly result: Promise<Poll>; readonly controller: AbortController }>()

  constructor(node: PeerNode, app: string, stopped: AbortSignal) {
    this.#node = node
    this.#app = app
    this.#stopped = stopped
    this.#register('start', (job: { id: string; method: string; input: unknown }) =>
      this.#start(job.id, job.method, job.input),
    )
    this.#register('poll', (id: string) => this.#poll(id))
    this.#register('cancel', (id: string) => this.#jobs.get(id)?.controller.abort())
    // A bare reply turns undefined into null, so this method wraps the result.
    node.cluster?.trustedPeers.provide(`${app}:call`, async (call: { method: string; input: unknown }) => ({
      value: await this.#invoke(call.method, call.input, stopped),
    }))
  }

  /** The other trusted nodes, oldest first. */
  get names(): string[] {
    return this.#node.cluster?.trustedPeers.names ?? []
  }

  /** Handles a method on the main thread. @throws {Fault} `app-invalid` for `start`, `poll` and `cancel` */
  provide(method: string, handler: PeerHandler): void {
    if (!jobMethods.includes(method)) return this.#register(method, handler)
    throw new Fault(
      'app-invalid',
      `Cannot provide "${method}" in the app "${this.#app}": the name is reserved`,
      {
        hint: `Use a name other than ${jobMethods.join(', ')}.`,
      },
    )
  }

  /** @throws {Fault} `node-lost` `call-unknown` `call-forbidden`, the handler's fault, or `call-failed` for its other errors */
  async call<T>(nodeName: string, method: string, input?: unknown): Promise<T> {
    const { name, cluster, runtime } = this.#node
    runtime?.host.tenancy?.refuseInTenant(
      `call "${method}" of a peer, which runs in all tenants`,
      'Ask an entity instead.',
    )
    if (nodeName === name) return (await this.#invoke(method, input, this.#stopped)) as T
    if (cluster !== undefined) return await this.#callRemote<T>(cluster.trustedPeers, nodeName, method, input)
    throw new Fault(
      'node-unknown',
      `Cannot call "${method}" on "${nodeName}": this node is not in a cluster`,
      {
        hint: `Call "${name}".`,
      },
    )
  }

  /** Like `call`, for work that outlasts its timeout. The work continues if this node stops or is lost. */
  async run<T>(nodeName: string, method: string, input: unknown, signal: AbortSignal): Promise<T> {
    signal.throwIfAborted()
    const id = randomUUID()
    await this.call(nodeName, 'start', { id, method, input })
    for (;;) {
      const result = await this.call<Poll>(nodeName, 'poll', id)
      if (result !== 'pending') return result.value as T
      if (signal.aborted && !this.#stopped.aborted) await this.call(nodeName, 'cancel', id)
      signal.throwIfAborted()
    }
  }

  async #callRemote<T>(peers: TrustedPeers, nodeName: string, method: string, input: unknown): Promise<T> {
    const wrapper = `${this.#app}:call`
    try {
      return (await peers.call<{ value: T }>(nodeName, wrapper, { method, input })).value
    } catch (error) {
      // A fault that names the wrapper means that no handler ran: the node is no member, or of a release without it.
      const isRefused = Fault.is(error) && error.message.includes(`"${wrapper}"`)
      if (!isRefused) throw error
      return await peers.call(nodeName, `${this.#app}.${method}`, input)
    }
  }

  #register(method: string, handler: PeerHandler): void {
    this.#handlers.set(method, handler)
    this.#node.cluster?.trustedPeers.provide(`${this.#app}.${method}`, (input) =>
      this.#invoke(method, input, this.#stopped),
    )
  }

  async #invoke(method: string, input: unknown, signal: AbortSignal): Promise<unknown> {
    const handler = this.#handlers.get(method)
    try {
      if (handler !== undefined) return await handler(input as never, signal)
    } catch (error) {
      throw Fault.wrap(error, 'call-failed', `Cannot run "${this.#app}.${method}" on "${this.#node.name}"`)
    }
    throw new Fault('call-unknown', `Cannot handle "${method}": the app "${this.#app}" does not provide it`, {
      hint: 'Call app.peers.provide in the start hook.',
    })
  }

  #start(id: string, method: string, input: unknown): void {
    const controller = new AbortController()
    const signal = AbortSignal.any([controller.signal, this.#stopped])
    const result = this.#invoke(method, input, signal).then((value) => ({ value }))
    this.#jobs.set(id, { result, controller })
    const expire = (): unknown => setTimeout(() => this.#jobs.delete(id), resultKeptMs).unref()
    result.then(expire, expire)
  }

  #poll(id: string): Promise<Poll> {
    const job = this.#jobs.get(id)
    if (job !== undefined) return Promise.race([job.result, sleep<Poll>(pollMs, 'pending')])
    throw new Fault('node-lost', `Cannot get the result of a call: ${this.#node.name} has restarted`, {
      hint: 'Check whether the call took effect.',
    })
  }
}
