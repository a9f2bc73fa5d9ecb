// Authorizes the sender of remote messages. A node may send for the actors it hosts; a trusted node may also forward.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'

export interface SenderAuthorizationDeps {
  facts(): ClusterFacts
  /** This node's member number. */
  member(): number
  isEntity(path: string): boolean
  /** Whether a definition (`name@version`) may run on untrusted nodes. */
  goesAnywhere(definition: string): boolean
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
   * @param node the claimed origin node
   * @param sentOnBy the node that delivered the message
   * @param to the recipient's path
   */
  maySendAs(node: number, sender: string, sentOnBy: number, to: string): boolean {
    const { member, refused } = this.#deps
    const mayForward = node === sentOnBy || this.#mayForward(-sentOnBy, to)
    if (mayForward && this.#isFrom(node === 0 ? member() : -node, sender)) return true
    refused('sender-forged')
    return false
  }

  /** An untrusted node may forward only to actors that it could have hosted. */
  #mayForward(forwarder: number, to: string): boolean {
    const { facts, goesAnywhere } = this.#deps
    const member = facts().member(forwarder)
    if (member === undefined) return false
    if (isTrusted(member)) return true
    const home = facts().under(to)
    return home !== undefined && goesAnywhere(home.definition)
  }

  /**
   * Whether a node may report an actor's termination. For an entity it must be the shard's current or previous
   * owner.
   */
  mayReportExit(node: number, path: string): boolean {
    const { facts, isEntity } = this.#deps
    if (!this.maySendAs(node, path, node, '')) return false
    if (facts().under(path) !== undefined || !isEntity(path)) return true
    const shard = facts().shards()[shardOf(path)]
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
