// Authorizes the sender of remote messages. A node may send only for the actors that it hosts.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'

export interface SenderAuthorizationDeps {
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  isEntity(path: string): boolean
  /** Reports an unauthorized sender. */
  refused(reason: string): void
}

export class SenderAuthorization {
  readonly #deps: SenderAuthorizationDeps

  constructor(deps: SenderAuthorizationDeps) {
    this.#deps = deps
  }

  /**
   * Whether a message may claim this sender. Remote nodes are negative numbers; this node is 0.
   * @param isPassedOn an offer that waited for room in a mailbox follows it to its new node
   */
  maySendAs(node: number, sender: string, isPassedOn = false): boolean {
    const { facts, member, refused } = this.#deps
    const source = node === 0 ? member() : -node
    if (this.#isFrom(source, sender)) return true
    const forwarder = isPassedOn ? facts().member(source) : undefined
    if (forwarder !== undefined && isTrusted(forwarder)) return true
    refused('sender-forged')
    return false
  }

  /**
   * Whether a node may report an actor's termination. For an entity it must be the shard's current or previous
   * owner.
   */
  mayReportExit(node: number, path: string): boolean {
    const { facts, isEntity } = this.#deps
    if (!this.maySendAs(node, path)) return false
    if (facts().under(path) !== undefined || !isEntity(path)) return true
    const shard = facts().shardOf(path)
    return shard === undefined || shard.owner === -node || shard.from === -node
  }

  /** Accepts any source node if the sender has no known home. */
  #isFrom(member: number, sender: string): boolean {
    const facts = this.#deps.facts()
    const home = facts.under(sender)
    const origin = home === undefined ? facts.memberByName(sender.split('/', 1)[0] ?? '') : undefined
    const isAnonymous = origin !== undefined && sender.includes('$')
    return (home?.member ?? (isAnonymous ? origin.number : member)) === member
  }
}
