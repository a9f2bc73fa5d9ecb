// Records the roots that a visitor has spawned, which are all that it may stop or take away when it leaves.
import { refAt } from '../../../runtime/messaging/ref.ts'
import { pause } from '../../../runtime/time/pause.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { CouncilClient } from '../consensus/council-client.ts'

const stopPollMs = 20

export class Visit {
  readonly #name: string
  readonly #councilClient: CouncilClient
  /** By path, the epoch at which the name was claimed; undefined if it has no home. */
  readonly #claims = new Map<string, number | undefined>()
  /** The spawned roots that continue records from before the visit. */
  readonly #inherited = new Set<string>()

  constructor(name: string, councilClient: CouncilClient) {
    this.#name = name
    this.#councilClient = councilClient
  }

  /** Runs a spawn and records its root. @param name undefined for an anonymous root */
  async track<R extends { readonly path: string }>(
    name: string | undefined,
    spawn: () => Promise<R>,
  ): Promise<R> {
    const client = this.#councilClient
    if (name !== undefined && !this.#claims.has(name) && this.#isStoredElsewhere(name))
      this.#inherited.add(name)
    const root = await spawn()
    // Another node may have claimed the name, ahead of this node's copy of the council's log.
    if (name !== undefined) await new Promise((resolve) => client.applied.catchUp(resolve))
    this.#claims.set(root.path, client.facts.home(root.path)?.since)
    return root
  }

  /** False once somebody else has spawned a root of the same name. An anonymous path is never reused. */
  owns(path: string): boolean {
    if (!this.#claims.has(path)) return false
    const home = this.#councilClient.facts.home(path)
    return home === undefined || path.includes('$') || home.since === this.#claims.get(path)
  }

  /** Includes those that have stopped. */
  get ownRoots(): string[] {
    return [...this.#claims.keys()].filter((path) => this.owns(path))
  }

  /** Stops the visitor's roots on all nodes. Returns those that still have a home after `timeoutMs`. */
  async stopOwnRoots(host: Host, timeoutMs: number): Promise<string[]> {
    const client = this.#councilClient
    const deadlineMs = host.clock.now() + timeoutMs
    const askedAt = new Map<string, number>()
    for (; ; await pause(host.clock, stopPollMs)) {
      for (const path of this.ownRoots) {
        // A request is lost with its node, so it is repeated after a failover.
        const member = client.facts.home(path)?.member ?? askedAt.get(path) ?? 0
        if (askedAt.get(path) !== member) refAt(host, path).stop()
        askedAt.set(path, member)
      }
      const remaining = this.ownRoots.filter((path) => client.facts.home(path) !== undefined)
      if (remaining.length === 0 || host.clock.now() >= deadlineMs) return remaining
    }
  }

  /** The roots and shards whose only copy is in the visitor's journal, although the visitor did not create them. */
  get foreignRecords(): string[] {
    return [...this.#councilClient.facts.replicaSets()]
      .filter(([, { inSync }]) => inSync.includes(this.#name))
      .map(([key]) => key)
      .filter((key) => !this.#isStoredElsewhere(key) && (!this.owns(key) || this.#inherited.has(key)))
  }

  #isStoredElsewhere(key: string): boolean {
    return this.#councilClient.facts.replicas(key).inSync.some((node) => node !== this.#name)
  }
}
