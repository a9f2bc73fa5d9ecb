// Moves an actor to a member whose code has a handler that this node lacks, while two releases run side by side.
// An entity's shard is pinned there until every member has that member's handlers.
import { batchMax } from '../../../runtime/cluster/commands/command.ts'
import { mayPin } from '../../../runtime/cluster/placement/shard-hosts.ts'
import { pause } from '../../../runtime/time/pause.ts'
import type { ClusterFacts, Shard } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { NodeMoves } from '../moves/moves.ts'
import type { CodeCatalogs } from './code-catalogs.ts'

/** The actor looks at its message again this often, so that an expired ask blocks it no longer. */
const recheckMs = 250
const pinReviewMs = 2_000

export interface HandlerSearchContext {
  readonly facts: ClusterFacts
  readonly member: number
  readonly councilClient: CouncilClient
  readonly catalogs: CodeCatalogs
  readonly moves: NodeMoves
  isEntity(path: string): boolean
}

export interface MissingHandler {
  readonly path: string
  readonly definition: string
  readonly message: string
  /** If false, the search only finds out whether the actor could move. */
  readonly moves: boolean
}

export class HandlerSearch {
  readonly #cluster: HandlerSearchContext
  readonly #deps: Pick<ClusterDeps, 'clock' | 'definitions' | 'coordinator'>
  #nextReviewMs = 0

  constructor(
    cluster: HandlerSearchContext,
    deps: Pick<ClusterDeps, 'clock' | 'definitions' | 'coordinator'>,
  ) {
    this.#cluster = cluster
    this.#deps = deps
  }

  /** @returns whether the actor is on its way to such a member @throws {Fault} those of a root's move */
  async seek(missing: MissingHandler): Promise<boolean> {
    const entry = this.#deps.coordinator.directory.homes.under(missing.path)
    // The mailbox of an entity's child does not move with the shard.
    if (entry === undefined || (entry.isEntity && entry.top !== missing.path)) return false
    const capable = await this.#capableMembers(missing)
    const [first] = capable
    if (first === undefined || !missing.moves) return first !== undefined
    const shard = entry.isEntity ? this.#cluster.facts.shardOf(entry.top) : undefined
    if (shard !== undefined && !(await this.#pin(shard, capable))) return false
    if (shard === undefined && entry.state !== 'moving')
      await this.#cluster.moves.move(entry.top, { node: first.name })
    await pause(this.#deps.clock, recheckMs)
    return true
  }

  /** Lets the shards be balanced again once the rollout is over. Call it periodically. */
  async reviewPins(): Promise<void> {
    const { facts, member, catalogs, councilClient } = this.#cluster
    if (this.#deps.clock.now() < this.#nextReviewMs) return
    this.#nextReviewMs = this.#deps.clock.now() + pinReviewMs
    const pinned = facts
      .shards()
      .filter(({ pin, owner, target = owner }) => pin === 'handler' && target === member)
    if (pinned.length === 0 || (await catalogs.whichPeersLackHandlers()).includes(true)) return
    const shards = pinned.slice(0, batchMax).map(({ shard, epoch }) => ({ shard, epoch }))
    // The next review tries again.
    await councilClient.proposals.propose({ type: 'pin', shards, to: member }).catch(() => undefined)
  }

  /** Only a member with all of this node's handlers qualifies, or the actor would move back and forth. */
  async #capableMembers({ definition: name, message }: MissingHandler): Promise<Member[]> {
    const definition = this.#deps.definitions.find(name)
    if (definition === undefined) return []
    const needed = [...definition.messages(), message]
    const capable = (await this.#cluster.catalogs.ofPeers()).filter(({ messages }) =>
      needed.every((one) => messages.get(`${name}@${definition.version}`)?.includes(one) === true),
    )
    return capable.map(({ member }) => member)
  }

  async #pin(placed: Shard, capable: readonly Member[]): Promise<boolean> {
    const { facts, councilClient } = this.#cluster
    const { shard, epoch, owner, target = owner, pin } = placed
    const able = capable.filter((member) => mayPin(facts, placed, member))
    const chosen = able.find(({ number }) => number === target) ?? able[shard % able.length]
    if (chosen === undefined) return false
    if (chosen.number === target && pin !== undefined) return true
    const command = { type: 'pin', shards: [{ shard, epoch }], to: chosen.number, pin: 'handler' } as const
    // The actor asks again.
    await councilClient.proposals.propose(command).catch(() => undefined)
    return true
  }
}
