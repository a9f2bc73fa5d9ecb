// Tells the council whether to wait for this node's return, and ends a hold that is complete or has lasted too long.
import {
  hasAllCopies,
  heldNodesOf,
  openMembersOf,
  placementHoldMs,
} from '../../../../runtime/cluster/state/replicas/held-placement.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'
import type { HeldPlacement } from '../../../../runtime/cluster/state/replicas/held-placement.ts'
import type { ReplicationContext } from '../replication-context.ts'

export class HoldMonitor {
  readonly #context: ReplicationContext
  /** Each node times a hold on its own clock, from when it first saw it. */
  #seen: { readonly since: number; readonly atMs: number } | undefined = undefined
  #isProposing = false

  constructor(context: ReplicationContext) {
    this.#context = context
  }

  /** Call periodically, which also repeats a failed proposal. */
  async check(): Promise<void> {
    const command = this.#isProposing ? undefined : this.#nextCommand()
    if (command === undefined) return
    this.#isProposing = true
    await this.#context.propose(command).catch(() => undefined)
    this.#isProposing = false
  }

  #nextCommand(): Command | undefined {
    const { clock, member } = this.#context
    const facts = this.#context.facts()
    const self = facts.member(member())
    if (self === undefined || !isTrusted(self)) return undefined
    if (!facts.isExpectedBack(self.number))
      return { type: 'expect-back', member: self.number, isExpected: true }
    const held = facts.heldPlacement
    if (held === undefined) return undefined
    const { since } = held
    if (this.#seen?.since !== since) this.#seen = { since, atMs: clock.now() }
    const isOver = clock.now() - this.#seen.atMs >= placementHoldMs || isRestored(held, facts)
    return isOver ? { type: 'end-hold', since } : undefined
  }
}

function isRestored(held: HeldPlacement, facts: ClusterFacts): boolean {
  if (!hasAllCopies(held, facts)) return false
  const hasMirrors = held.nodes.every(({ name, mirrors }) =>
    openMembersOf(facts, mirrors).every(({ number }) => facts.memberByName(name)?.mirrors.includes(number)),
  )
  const hasShards = facts.shards().every(({ shard, owner, from, pin }) => {
    const [node] = heldNodesOf(held, shard)
    return from === 0 && (node === undefined || pin !== undefined || facts.member(owner)?.name === node)
  })
  return hasMirrors && hasShards
}
