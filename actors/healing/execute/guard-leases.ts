// Renews the stored guards on every node, and removes those that are no longer needed. Without the loop they expire.
import { errorText } from '../../shared/values.ts'
import type { StoreView } from '../knowledge/store.ts'
import type { Service } from '../service.ts'

export class GuardLeases {
  readonly #service: Service
  #neededMs = new Map<string, number>()
  readonly #calling = new Set<string>()
  readonly #active = new Set<string>()

  constructor(service: Service) {
    this.#service = service
  }

  async renew({ guards, open, mode }: Required<StoreView>, nowMs: number): Promise<void> {
    const { store, config, trustedNodes } = this.#service
    const previous = this.#neededMs
    if (guards.size + previous.size === 0) return
    this.#neededMs = new Map()
    for (const [key, { definition }] of guards) {
      const isNeeded = this.#active.has(definition) || open.some(({ cause }) => cause.subject === definition)
      this.#neededMs.set(key, isNeeded ? nowMs : (previous.get(key) ?? nowMs))
    }
    this.#active.clear()
    const expired = [...this.#neededMs].filter(
      ([, neededMs]) => mode === 'off' || nowMs - neededMs > config.idleMs,
    )
    await Promise.all([
      ...trustedNodes.map((name) => this.#set(name, [...guards.values()])),
      ...expired.map(([key]) => store.put('guard', key)),
    ]).catch((error: unknown) => this.#service.warn('Cannot renew a breaker or limit', errorText(error)))
  }

  async #set(node: string, guards: unknown): Promise<void> {
    if (this.#calling.has(node)) return
    this.#calling.add(node)
    try {
      for (const definition of await this.#service.peers.call<string[]>(node, 'guard', guards))
        this.#active.add(definition)
    } finally {
      this.#calling.delete(node)
    }
  }
}
