// Clients that append to durable entities, and check that every read has all values acknowledged or read before it.
import { Fault } from '../../../runtime/faults/fault.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from './story.ts'

const timeoutMs = 2_000
const finalTimeoutMs = 30_000
const retryMs = 200
/** One in this many actions creates an entity, so that first writes meet faults too. */
const actionsPerNewKey = 8

export class EntityClients {
  readonly #type: string
  /** By path, the values that must never disappear. */
  readonly #confirmed: Map<string, Set<number>>
  /** The paths that are used throughout the run. */
  readonly #paths: readonly string[]
  #last = 0

  constructor(type: string, count: number) {
    this.#type = type
    this.#confirmed = new Map(
      Array.from({ length: count }, (_, key) => [`${type}/k${key}`, new Set<number>()]),
    )
    this.#paths = [...this.#confirmed.keys()]
  }

  /** Registers the type if the node's release has it. */
  prepare(by: ClusterNode): void {
    const definition = by.node.definitions.find(this.#type)
    if (definition !== undefined) by.node.entities(definition, { idleMs: 2_000 })
  }

  act(arena: Arena, by: ClusterNode): void {
    if (!this.#isLoaded(by)) return
    const isNew = arena.random.integer(actionsPerNewKey) === 0
    const path = isNew
      ? `${this.#type}/k${this.#confirmed.size}`
      : (this.#paths[arena.random.integer(this.#paths.length)] ?? '')
    const host = arena.random.integer(2) === 0 ? workerOf(by) : undefined
    const call = isNew ? this.#create(by, path, host) : this.#use(arena, by, path, host)
    call.catch((error: unknown) => {
      if (!Fault.is(error)) arena.flaw(`a call to "${path}" threw ${String(error)}`)
    })
  }

  /** See `Story.probe`. Each entity must accept a write twice, so that one which precedes the failure is not enough. */
  async probe(arena: Arena, healthy: readonly ClusterNode[], untilMs: number): Promise<string[]> {
    const nodes = healthy.filter((node) => this.#isLoaded(node))
    const silent = await Promise.all(
      this.#paths.map(async (path, index) => {
        const by = nodes[index % nodes.length]
        if (by === undefined) return []
        const isWritten = await this.#appendUntil(arena, by, path, untilMs)
        await arena.sleep(timeoutMs)
        return isWritten && (await this.#appendUntil(arena, by, path, untilMs)) ? [] : [path]
      }),
    )
    return silent.flat()
  }

  /** After healing, every entity must respond. */
  async check(arena: Arena): Promise<void> {
    const by = arena.cluster.running.find((node) => this.#isLoaded(node))
    if (by === undefined) return
    await Promise.all([...this.#confirmed.keys()].map((path) => this.#read(arena, by, path, finalTimeoutMs)))
  }

  #use(arena: Arena, by: ClusterNode, path: string, host: Host | undefined): Promise<void> {
    return arena.random.integer(3) === 0
      ? this.#read(arena, by, path, timeoutMs)
      : this.#append(by, path, host)
  }

  /** Two writes at once, and a third whatever became of them. */
  async #create(by: ClusterNode, path: string, host: Host | undefined): Promise<void> {
    this.#confirmed.set(path, new Set())
    try {
      await Promise.all([this.#append(by, path, workerOf(by)), this.#append(by, path, host)])
    } finally {
      await this.#append(by, path)
    }
  }

  #isLoaded({ node }: ClusterNode): boolean {
    return node.definitions.find(this.#type) !== undefined
  }

  async #appendUntil(arena: Arena, by: ClusterNode, path: string, untilMs: number): Promise<boolean> {
    while (arena.cluster.clock.now() < untilMs) {
      try {
        await this.#append(by, path)
        return true
      } catch (error) {
        if (!Fault.is(error)) throw error
        await arena.sleep(retryMs)
      }
    }
    return false
  }

  async #append({ node }: ClusterNode, path: string, host: Host = node.runtime.host): Promise<void> {
    const value = ++this.#last
    await refAt(host, path).ask('append', value, { timeoutMs })
    this.#confirmed.get(path)?.add(value)
  }

  async #read(arena: Arena, { node }: ClusterNode, path: string, withinMs: number): Promise<void> {
    const expected = [...(this.#confirmed.get(path) ?? [])]
    const values = (await refAt(node.runtime.host, path).ask('read', undefined, {
      timeoutMs: withinMs,
    })) as number[]
    const lost = expected.filter((value) => !values.includes(value))
    if (lost.length > 0) arena.flaw(`C-KEPT: "${path}" lost the confirmed writes ${lost.join(', ')}`)
    if (new Set(values).size < values.length) arena.flaw(`"${path}" applied a write twice`)
    for (const value of values) this.#confirmed.get(path)?.add(value)
  }
}

/** A worker sends the requests that it has read from HTTP. */
export function workerOf({ node, threads }: ClusterNode): Host | undefined {
  const worker = node.coordinator?.workerPool.inSlot(1)
  return worker?.status === 'up' ? threads.hostOf(worker.id) : undefined
}
