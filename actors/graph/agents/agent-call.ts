// The host functions of one call to an agent. They check its grant and collect effects, which apply only on success.
import { Fault } from 'troupe'
import { whole } from '../../shared/schemas.ts'
import { chatMessageLengthMax } from '../chat/chat-store.ts'
import { shortLimits } from '../query/budget.ts'
import { parseOperations } from '../store/operations.ts'
import { check } from './agent-check.ts'
import { allows } from './manifest.ts'
import type { Device } from '../device.ts'
import type { Operation } from '../model.ts'
import type { Graph } from '../store/graph.ts'
import type { Query } from '../query/query.ts'
import type { HostFunctions } from './agent-sandboxes.ts'
import type { Permissions } from './manifest.ts'

/** The most messages and HTTP requests of one call to a graph agent. */
const graphAgentEffectsMax = 8
/** The shortest timer of a graph agent. */
const graphAgentTimerMsMin = 1_000
/** The time after which one call to a graph agent may start no further query. */
const graphAgentQueryMsMax = 2_000

export interface AgentRequest {
  readonly url: string
  /** Makes it a POST of JSON. */
  readonly body: string | undefined
}

export class AgentCall {
  readonly operations: Operation[] = []
  readonly messages: { to: string; text: string }[] = []
  readonly requests: AgentRequest[] = []
  readonly logs: string[] = []
  readonly denials: string[] = []
  timerAtMs: number | undefined
  readonly #graph: Graph
  readonly #grant: Permissions
  readonly #types = new Map<string, string>()
  readonly #queries: Device['queries']
  /** The version of the graph when the call began. */
  readonly #version: number
  /** The time of the queries after the first, which may have waited for a thread to start. */
  #queryMs: number | undefined

  constructor({ graph, queries }: Device, grant: Permissions) {
    this.#graph = graph
    this.#queries = queries
    this.#version = graph.version
    this.#grant = grant
  }

  /** Whether a node that the call writes or links to was changed while it ran. Its effects could then undo that change. */
  get isOutdated(): boolean {
    const changed = new Set(this.#graph.index.changedAfter(this.#version))
    return this.operations.some((operation) =>
      'id' in operation
        ? changed.has(operation.id)
        : changed.has(operation.from) || changed.has(operation.to),
    )
  }

  hostFunctions(settings: unknown): HostFunctions {
    const { read, messaging, hosts, timers } = this.#grant
    return {
      settings: () => settings,
      log: (text: unknown) => void this.logs.push(check.text(text, 'a log line')),
      get: (id: string) => {
        this.#requireReadable(check.name(id, 'id'))
        return this.#graph.get(id)
      },
      query: (query: Query) => {
        this.#require((this.#queryMs ?? 0) < graphAgentQueryMsMax, 'run more queries in this call')
        const startedMs = performance.now()
        return this.#queries
          .query(query, { types: read.includes('*') ? undefined : read, limits: shortLimits })
          .finally(
            () =>
              (this.#queryMs =
                this.#queryMs === undefined ? 0 : this.#queryMs + performance.now() - startedMs),
          )
      },
      update: (input: unknown) => {
        const operations = parseOperations(input)
        const types = new Map(this.#types)
        for (const operation of operations) this.#authorize(operation, types)
        for (const [id, type] of types) this.#types.set(id, type)
        this.operations.push(...operations)
      },
      send: (to: string, text: unknown) => {
        this.#requireEffect(allows(messaging, check.name(to, 'the chat')), `send to "${to}"`)
        this.messages.push({ to, text: check.text(text, 'a message', chatMessageLengthMax) })
      },
      fetch: (address: unknown, body: unknown) => {
        const url = URL.parse(check.text(address, 'the URL', 8_192))
        if (url === null || !/^https?:$/.test(url.protocol)) throw check.fault('fetch needs an HTTP URL')
        this.#requireEffect(hosts.includes(url.host), `connect to ${url.host}`)
        this.requests.push({ url: url.href, body: JSON.stringify(body) })
      },
      timer: (delayMs: unknown) => {
        this.#require(timers, 'set timers')
        this.timerAtMs =
          Date.now() + Math.max(graphAgentTimerMsMin, check.parse(whole(0), delayMs, 'the delay'))
      },
    }
  }

  #authorize(operation: Operation, types: Map<string, string>): void {
    const { index } = this.#graph
    const id = 'id' in operation ? operation.id : operation.from
    const current = types.get(id) ?? index.typeOf(id)
    const next = (operation.op === 'put' ? operation.type : undefined) ?? current ?? 'note'
    this.#require(
      [current ?? next, next].every((type) => allows(this.#grant.write, type)),
      `write "${id}"`,
    )
    if (operation.op === 'link' && !types.has(operation.to)) this.#requireReadable(operation.to)
    if (operation.op !== 'put') return
    // `base` could bring back content from when the node had another type.
    this.#require(operation.base === undefined, 'edit earlier versions')
    // After a deletion in the same call, a put without a type would otherwise create a note.
    Object.assign(operation, { type: next })
    types.set(id, next)
  }

  /** A missing node is refused like a hidden one. */
  #requireReadable(id: string): void {
    this.#require(allows(this.#grant.read, this.#graph.index.typeOf(id) ?? ''), `read "${id}"`)
  }

  #requireEffect(isAllowed: boolean, action: string): void {
    this.#require(isAllowed, action)
    this.#require(
      this.messages.length + this.requests.length < graphAgentEffectsMax,
      'send more in this call',
    )
  }

  #require(isAllowed: boolean, action: string): void {
    if (isAllowed) return
    const message = `The agent may not ${action}`
    this.denials.push(message)
    throw new Fault('graph-agent-denied', message, {
      hint: 'Request the permission in the manifest, and grant it.',
    })
  }
}
