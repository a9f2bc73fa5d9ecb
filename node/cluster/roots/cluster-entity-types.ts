// Announces entity types to the cluster. Every node that has loaded an announced definition hosts its entities.
import { claimHolder } from '../../hosting/entities/claim-holder.ts'
import { entityKey } from '../../../runtime/cluster/state/entity-setting.ts'
import { versionIn } from '../../../runtime/cluster/placement/hosting.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { NodeKind } from '../../../runtime/contracts/transport.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { EntityManager } from '../../hosting/entities/entity-manager.ts'

const retryMs = 250

export interface ClusterEntityTypesDeps {
  readonly clock: Clock
  readonly kind: NodeKind
  readonly entityManager: EntityManager
  readonly definitions: Definitions
  facts(): ClusterFacts
  propose(command: Command): Promise<unknown>
  /** A proposal failed, so that waiting lookups must be tried again. */
  announceFailed(): void
}

export class ClusterEntityTypes {
  readonly #deps: ClusterEntityTypesDeps
  /** Types whose announcement failed. */
  readonly #unannounced = new Set<string>()
  /** Types whose group has been requested. */
  readonly #placing = new Set<string>()
  #isClosed = false

  constructor(deps: ClusterEntityTypesDeps) {
    this.#deps = deps
  }

  /** Starts announcing local entity types, once this node is a member. */
  begin(): void {
    const { entityManager } = this.#deps
    entityManager.defined = (name) => void this.#announce(name)
    for (const { definition } of entityManager.register.kinds()) void this.#announce(definition.name)
  }

  close(): void {
    this.#isClosed = true
  }

  /** Whether the path belongs to an entity type registered on any node. */
  isEntity(path: string): boolean {
    const { entityManager, facts, definitions } = this.#deps
    const cut = path.indexOf('/')
    if (cut < 0 || path.includes('/', cut + 1) || path.includes('$')) return false
    const name = path.slice(0, cut)
    if (entityManager.register.has(name)) return true
    const setting = entityKey(name)
    if (setting === undefined || facts().setting(setting) === undefined) return false
    const definition = name === claimHolder.name ? claimHolder : definitions.find(name)
    if (definition !== undefined) entityManager.define(definition, undefined)
    return true
  }

  /**
   * Whether the announcement has completed or failed, and the type has its shard group. Before that, peers would
   * reject messages for the entity. The first call for a type asks for the group.
   */
  isAnnounced(path: string): boolean {
    const [name = ''] = path.split('/', 1)
    const facts = this.#deps.facts()
    const key = entityKey(name)
    if (key === undefined || facts.shardGroups.has(name)) return true
    const isKnown = facts.setting(key) !== undefined
    if (!isKnown && !this.#unannounced.has(name)) return false
    if (!isKnown && !isTrusted(this.#deps)) return true
    this.#place(name)
    return false
  }

  /** Deferred, because nothing may be proposed while a change is being applied. */
  #place(name: string): void {
    const { clock, propose, announceFailed: retryLookups } = this.#deps
    if (this.#placing.has(name)) return
    this.#placing.add(name)
    const retry = (): void => {
      this.#placing.delete(name)
      retryLookups()
    }
    clock.later(() => {
      propose({ type: 'place-type', name }).catch(() => {
        if (!this.#isClosed) clock.alarm(clock.now() + retryMs, retry)
      })
    })
  }

  /** Whether this node can activate the entity. */
  isServed(path: string): boolean {
    return this.isEntity(path) && this.#deps.entityManager.register.find(path) !== undefined
  }

  /** A type that a rollout adds gets a group of its own now, because its first use may come after the older nodes have left. */
  #isNewToRunningRelease(name: string): boolean {
    const facts = this.#deps.facts()
    if (facts.shardGroups.has(name) || !isTrusted(this.#deps)) return false
    const used = [...facts.shardGroups.keys()]
    return [...facts.members()].some(
      ({ hosts }) => versionIn(hosts, name) === 0 && used.some((type) => versionIn(hosts, type) > 0),
    )
  }

  async #announce(name: string): Promise<void> {
    const { facts, propose, announceFailed: gaveUp } = this.#deps
    const key = entityKey(name)
    if (key === undefined) return
    try {
      if (facts().setting(key) === undefined) await propose({ type: 'set', key, value: 'yes' })
      if (this.#isNewToRunningRelease(name)) this.#place(name)
    } catch {
      // Every node that uses the type announces it at startup. Until one succeeds, shards are spread over all nodes.
      this.#unannounced.add(name)
      gaveUp()
    }
  }
}
