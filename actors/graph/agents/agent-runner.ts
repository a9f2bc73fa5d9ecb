// Finds the work that is due for one agent, calls its module and applies the effects.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { messageOf } from '../../shared/values.ts'
import { isStorageError } from '../store/database.ts'
import { AgentCall } from './agent-call.ts'
import { fetchForAgent } from './agent-fetch.ts'
import { allows, nextScheduledMs } from './manifest.ts'
import type { Mutex } from 'troupe'
import type { Device } from '../device.ts'
import type { GraphThread } from '../threads/graph-thread.ts'
import type { AgentSandboxes, HostFunctions } from './agent-sandboxes.ts'
import type { Manifest, Permissions } from './manifest.ts'

/** The consecutive failures after which a graph agent is suspended. */
const graphAgentFailuresMax = 5
const eventsKept = 50
const versionsPerTurn = 100

export interface AgentRecord {
  readonly name: string
  readonly manifest: Manifest
  grant: Permissions
  status: 'active' | 'revoked' | 'suspended'
  /** The last version whose changes have been handled. */
  cursor: number
  /** How many nodes of the next version have been handled. */
  offset: number
  timerAtMs: number | undefined
  scheduledAtMs: number | undefined
  runs: number
  failures: number
  events: { atMs: number; kind: 'log' | 'denied' | 'failed'; text: string }[]
}

export interface AgentThread {
  readonly sandboxes: GraphThread<AgentSandboxes>
  /** Held from reading a call's input until its effects apply, so that agents do not outdate each other's calls. */
  readonly turns: Mutex
}

interface Trigger {
  readonly handler: string
  /** Undefined if there is nothing to call the handler with. */
  input(): object | undefined
  /** Records the progress, in the same turn as the call's effects or its failure. */
  done?(): void
}

/** The handlers that a loaded module exports. */
type Handlers = readonly string[]

export class AgentRunner {
  readonly record: AgentRecord
  readonly #device: Device
  readonly #thread: AgentThread
  readonly #stopped = new AbortController()

  constructor(device: Device, record: AgentRecord, thread: AgentThread) {
    this.#thread = thread
    this.#device = device
    this.record = record
  }

  get hasWork(): boolean {
    return (
      this.#isActive &&
      (this.record.cursor < this.#device.graph.version ||
        this.#isDue('timerAtMs') ||
        this.#isDue('scheduledAtMs'))
    )
  }

  load(): Promise<Handlers> {
    const { name } = this.record
    return this.#thread.sandboxes.call('load', [
      this.#device.log.read(`agent-module/${name}`) as Uint8Array,
      name,
    ])
  }

  /** Progress is saved afterwards, so a crash repeats calls and never skips one. */
  async work(handlers: Handlers): Promise<void> {
    const { record } = this
    try {
      for (const timer of ['timerAtMs', 'scheduledAtMs'] as const) {
        if (!this.#isDue(timer)) continue
        await this.#call(handlers, {
          handler: 'on_timer',
          input: () => ({ atMs: Date.now() }),
          done: () => (record[timer] = timer === 'timerAtMs' ? undefined : nextScheduledMs(record.manifest)),
        })
      }
      for (
        let count = 0;
        count < versionsPerTurn && this.#isActive && record.cursor < this.#device.graph.version;
        count++
      )
        await this.#handleNextVersion(handlers)
    } finally {
      this.save()
    }
  }

  async runOn(handlers: Handlers, id: string | undefined): Promise<void> {
    const { index } = this.#device.graph
    try {
      for (const node of id === undefined ? index.nodes() : [{ id }]) {
        await this.#handleNode(handlers, node.id)
        if (!this.#isActive) return
      }
    } finally {
      this.save()
    }
  }

  save(): void {
    if (!this.#stopped.signal.aborted) this.#device.log.write(`agent/${this.record.name}`, this.record)
  }

  stop(): void {
    this.#stopped.abort()
  }

  get #isActive(): boolean {
    return this.record.status === 'active' && !this.#stopped.signal.aborted
  }

  #isDue(timer: 'timerAtMs' | 'scheduledAtMs'): boolean {
    return this.record.grant.timers && (this.record[timer] ?? Infinity) <= Date.now()
  }

  async #handleNextVersion(handlers: Handlers): Promise<void> {
    const { record } = this
    const { author = '', nodes = [] } = this.#device.graph.index.change(record.cursor + 1) ?? {}
    // Agents do not trigger each other, which rules out loops, and they do not redo what a user has undone.
    for (const id of /^(agent|undo):/.test(author) ? [] : nodes.slice(record.offset)) {
      await this.#handleNode(handlers, id, () => record.offset++)
      if (!this.#isActive) return
    }
    record.cursor++
    record.offset = 0
  }

  async #handleNode(handlers: Handlers, id: string, done: () => void = () => {}): Promise<void> {
    const input = (): object | undefined => {
      const node = this.#device.graph.index.get(id)
      return node !== undefined && allows(this.record.grant.read, node.type) ? node : undefined
    }
    await this.#call(handlers, { handler: 'on_change', input, done })
    await nextTurn()
  }

  async #call(handlers: Handlers, trigger: Trigger): Promise<void> {
    if (!handlers.includes(trigger.handler)) return trigger.done?.()
    const { record } = this
    const call = await this.#thread.turns.run(() => this.#invoke(trigger))
    if (call === 'outdated') return this.#call(handlers, trigger)
    if (call === 'skipped') return
    // The grant can be narrowed while earlier effects are in progress.
    for (const { to, text } of call.messages) {
      if (this.#isActive && allows(record.grant.messaging, to))
        await this.#device.chat
          .send(to, text, record.name)
          .catch((error: unknown) => this.#note('failed', [messageOf(error)]))
    }
    for (const request of call.requests) {
      if (!this.#isActive || !record.grant.hosts.includes(new URL(request.url).host)) continue
      const response = await fetchForAgent(request, this.#stopped.signal)
      await this.#call(handlers, { handler: 'on_response', input: () => response })
    }
  }

  async #invoke(trigger: Trigger): Promise<AgentCall | 'outdated' | 'skipped'> {
    if (!this.#isActive) return 'skipped'
    const [{ name, grant, manifest }, { handler }, input] = [this.record, trigger, trigger.input()]
    if (input === undefined) {
      trigger.done?.()
      return 'skipped'
    }
    // A response cannot start another request, so every chain of calls ends.
    const call = new AgentCall(this.#device, handler === 'on_response' ? { ...grant, hosts: [] } : grant)
    const functions = call.hostFunctions(manifest.settings)
    const [outcome] = await Promise.allSettled([
      this.#thread.sandboxes.call('run', [name, handler, input], ({ method, args }) =>
        functions[method as keyof HostFunctions](...(args as never[])),
      ),
    ])
    if (!this.#isActive || grant !== this.record.grant || call.isOutdated) return 'outdated'
    trigger.done?.()
    return this.#settle(call, outcome)
  }

  #settle(call: AgentCall, outcome: PromiseSettledResult<readonly string[]>): AgentCall {
    const { record } = this
    const { graph } = this.#device
    record.runs++
    try {
      if (outcome.status === 'rejected') throw outcome.reason
      call.logs.push(...outcome.value)
      graph.update(call.operations, `agent:${record.name}`)
      record.timerAtMs = call.timerAtMs ?? record.timerAtMs
      record.failures = 0
      return call
    } catch (error) {
      if (isStorageError(error)) throw error
      this.#note('failed', [messageOf(error)])
      if (++record.failures >= graphAgentFailuresMax) record.status = 'suspended'
    } finally {
      this.#note('denied', call.denials)
      this.#note('log', call.logs)
    }
    // The supervisor restarts the actor and logs this error. The cause is left out because it may quote a note.
    throw new Error(`The agent "${record.name}" failed; see "graph agent show ${record.name}"`)
  }

  #note(kind: AgentRecord['events'][number]['kind'], texts: readonly string[]): void {
    this.record.events = [
      ...this.record.events,
      ...texts.map((text) => ({ atMs: Date.now(), kind, text })),
    ].slice(-eventsKept)
  }
}
