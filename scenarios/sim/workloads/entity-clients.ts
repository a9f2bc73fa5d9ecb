// Clients that append to durable entities, and check that every read has all values acknowledged or read before it.
import { Fault } from '../../../runtime/fault.ts'
import { durableList } from './durable-actors.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from './story.ts'

const keys = Array.from({ length: 24 }, (_, index) => `k${index}`)
const timeoutMs = 2_000
const finalTimeoutMs = 30_000

export class EntityClients {
  /** By key, the values that must never disappear. */
  readonly #confirmed = new Map(keys.map((key) => [key, new Set<number>()]))
  #last = 0

  act(arena: Arena, by: ClusterNode): void {
    const key = keys[arena.random.integer(keys.length)] ?? ''
    const call = arena.random.integer(3) === 0 ? this.#read(arena, by, key, timeoutMs) : this.#append(by, key)
    call.catch((error: unknown) => {
      if (!Fault.is(error)) arena.flaw(`a call to "list/${key}" threw ${String(error)}`)
    })
  }

  /** After healing, every entity must respond. */
  async check(arena: Arena, by: ClusterNode): Promise<void> {
    await Promise.all(keys.map((key) => this.#read(arena, by, key, finalTimeoutMs)))
  }

  async #append({ node }: ClusterNode, key: string): Promise<void> {
    const value = ++this.#last
    await node.entity(durableList, key).ask('append', value, { timeoutMs })
    this.#confirmed.get(key)?.add(value)
  }

  async #read(arena: Arena, { node }: ClusterNode, key: string, withinMs: number): Promise<void> {
    const expected = [...(this.#confirmed.get(key) ?? [])]
    const values = await node.entity(durableList, key).ask('read', undefined, { timeoutMs: withinMs })
    const lost = expected.filter((value) => !values.includes(value))
    if (lost.length > 0) arena.flaw(`"list/${key}" lost the confirmed writes ${lost.join(', ')}`)
    if (new Set(values).size < values.length) arena.flaw(`"list/${key}" applied a write twice`)
    for (const value of values) this.#confirmed.get(key)?.add(value)
  }
}
