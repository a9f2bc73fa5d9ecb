// Moves the guests off the local nodes of removed users, and then revokes those nodes.
import { fail } from '../text.ts'
import { evacuate, isTrusted } from '../world/nodes.ts'
import type { Node } from 'troupe'
import type { Closure } from '../world/records.ts'
import type { World } from '../world/world.ts'
import type { AvatarDriver } from './avatar-driver.ts'
import type { Registry } from './registry.ts'

/** How long the node of a removed academy user may stay online to hand over its avatars. */
const nodeHandoverMsMax = 60_000

export class NodeClosures {
  readonly #node: Node
  readonly #world: World
  readonly #registry: Registry
  readonly #driver: (avatar: string) => AvatarDriver
  readonly #onlineSinceMs = new Map<string, number>()

  constructor(node: Node, world: World, registry: Registry, driver: (avatar: string) => AvatarDriver) {
    this.#driver = driver
    this.#node = node
    this.#world = world
    this.#registry = registry
  }

  async advance(): Promise<void> {
    const { cluster } = this.#node
    const world = this.#world
    if (cluster === undefined) return
    for (const closure of world.closures.all()) {
      const peer = closure.id
      await world.database.transact(() => evacuate(world, peer))
      // A move to the node may still be in progress.
      await Promise.all(closure.avatars.map((id) => this.#driver(id).exclusive(async () => {})))
      const member = cluster.facts.memberByPeer(peer)
      if (cluster.facts.isRevoked(peer) || (member !== undefined && isTrusted(member))) {
        this.#onlineSinceMs.delete(peer)
        await world.database.transact(() => {
          world.closures.delete(peer)
          world.nodes.delete(peer)
        })
      } else if (this.#isOverdue(peer, member !== undefined) || !this.#mayHoldAvatars(closure)) {
        const decision = { why: 'its owner was removed', atMs: Date.now(), by: cluster.member, facts: [] }
        const answer = await cluster.councilClient.proposals.propose({ type: 'revoke', peer, decision })
        if (answer.type === 'refused')
          fail('revocation-failed', `The cluster refused to revoke ${peer}`, 'Run "troupe cluster revoke".')
      }
    }
  }

  /** Time offline does not count, because the node may have the only copy of a guest's code and memory. */
  #isOverdue(peer: string, isMember: boolean): boolean {
    const sinceMs = this.#onlineSinceMs.get(peer) ?? performance.now()
    if (isMember) this.#onlineSinceMs.set(peer, sinceMs)
    else this.#onlineSinceMs.delete(peer)
    return isMember && performance.now() - sinceMs > nodeHandoverMsMax
  }

  #mayHoldAvatars({ id: peer, avatars }: Closure): boolean {
    return avatars.some((id) => {
      const host = this.#registry.hostOf(id)
      if (this.#world.avatars.get(id) === undefined) return host === peer && this.#registry.isOnline(peer)
      return host === peer || (host === undefined && this.#registry.hasActor(id))
    })
  }
}
