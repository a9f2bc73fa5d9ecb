// What an app may know and change about its cluster. A standalone node appears as a cluster of one.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { exposuresOf } from './exposures.ts'
import type { Exposure } from './exposures.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { Settings } from '../../cluster/consensus/coordination.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { JoinTokens } from '../../cluster/trust/join/join-tokens.ts'
import type { MessageFilters } from '../../cluster/authorization/message-filters.ts'

/** A running node. Its `number` changes when it restarts or rejoins; its `name` and `peer` ID do not. */
export type ClusterMember = Pick<
  Member,
  'name' | 'number' | 'peer' | 'kind' | 'status' | 'addresses' | 'labels' | 'hosts'
>

export interface RootHome {
  /** The node that runs the root, or that it waits for. */
  readonly node: string
  /** Undefined while no node runs the root. */
  readonly member: ClusterMember | undefined
  /** Rises whenever the root moves or fails over. */
  readonly epoch: number
}

/** What a new process on this machine needs to join the cluster. Treat it as a secret. */
export interface Enrolment {
  /** This node's cluster folder. Undefined with a PostgreSQL store. */
  readonly folder: string | undefined
  readonly passphraseFile: string | undefined
  /** The variables that select the PostgreSQL store. */
  readonly environment: Readonly<Record<string, string>> | undefined
}

export interface ClusterViewDeps {
  readonly name: string
  readonly cluster: Cluster | undefined
  readonly definitions?: Definitions
  readonly clusterFiles: Pick<Enrolment, 'folder' | 'passphraseFile'> | undefined
  readonly storeEnvironment: Enrolment['environment']
  readonly journalUpkeep?: { checkWrites?(): { readonly fault: Fault } | undefined } | undefined
  readonly runtime?: { readonly guardian: { children(): { readonly path: string }[] } }
  readonly coordinator?:
    | { readonly directory: { readonly homes: { entries(): Iterable<{ top: string }> } } }
    | undefined
  readonly entityManager?: { readonly register: { find(path: string): unknown } }
  find(path: string): unknown
}

/** Reads use this node's replica of the cluster state, which may lag. */
export class ClusterView {
  readonly #node: ClusterViewDeps
  readonly #alone: ClusterMember

  constructor(node: ClusterViewDeps) {
    this.#node = node
    const none = { addresses: [], labels: [], hosts: [] }
    this.#alone = { name: node.name, number: 1, peer: 'standalone', kind: 'initial', status: 'up', ...none }
  }

  get isStandalone(): boolean {
    return this.#node.cluster === undefined
  }

  /** Undefined while this node is rejoining. */
  get self(): ClusterMember | undefined {
    const { cluster } = this.#node
    return cluster === undefined ? this.#alone : cluster.facts.member(cluster.member)
  }

  /** Whether this node is a member of the kind `initial` or `trusted`. */
  get isTrusted(): boolean {
    const { self } = this
    return self !== undefined && isTrusted(self)
  }

  /** False while this node is cut off from the majority and may not run actors. */
  get mayAct(): boolean {
    return this.#node.cluster?.mayAct !== false
  }

  /** Why this node cannot do its work, or undefined. It needs no answer from the cluster or the database. */
  get problem(): string | undefined {
    const { cluster, journalUpkeep } = this.#node
    if (cluster === undefined) return journalUpkeep?.checkWrites?.()?.fault.message
    const { status, fault } = cluster.health
    if (status === 'ok' || status === 'draining') return undefined
    return (
      fault?.message ?? `it is ${status}, without contact to a majority of the cluster or to its database`
    )
  }

  /** Oldest first. */
  members(): ClusterMember[] {
    return [...(this.#node.cluster?.facts.members() ?? [this.#alone])]
  }

  member(name: string): ClusterMember | undefined {
    const { cluster } = this.#node
    if (cluster !== undefined) return cluster.facts.memberByName(name)
    return name === this.#alone.name ? this.#alone : undefined
  }

  memberByPeer(peer: string): ClusterMember | undefined {
    const { cluster } = this.#node
    if (cluster !== undefined) return cluster.facts.memberByPeer(peer)
    return peer === this.#alone.peer ? this.#alone : undefined
  }

  /** Nodes that the failure detector removed and that have not returned, oldest first. */
  lost(): { name: string; why: string }[] {
    const ends = new Map(this.#node.cluster?.facts.ended().map((ended) => [ended.name, ended]))
    return [...ends.values()]
      .filter(
        ({ name, end, isVisitor }) => !isVisitor && end === 'removed' && this.member(name) === undefined,
      )
      .map(({ name, decision }) => ({ name, why: decision.why }))
  }

  /** Where the named root at or above a path is. Undefined if there is none, and for an entity in a cluster. */
  homeOf(path: string): RootHome | undefined {
    const { cluster, name } = this.#node
    if (cluster === undefined)
      return this.#node.find(path) === undefined ? undefined : { node: name, member: this.#alone, epoch: 0 }
    const home = cluster.facts.under(path)
    return home && { node: home.node, member: cluster.facts.member(home.member), epoch: home.epoch }
  }

  /** The paths of a node's named roots, without entities. */
  rootsOf(name: string): string[] {
    const facts = this.#node.cluster?.facts
    if (facts === undefined) return name === this.#node.name ? this.#standaloneRoots() : []
    const member = facts.memberByName(name)
    return member === undefined ? [] : Array.from(facts.homesOf(member.number), ({ top }) => top)
  }

  #standaloneRoots(): string[] {
    const { runtime, coordinator, entityManager } = this.#node
    const paths =
      coordinator === undefined
        ? (runtime?.guardian.children() ?? []).map(({ path }) => path)
        : Array.from(coordinator.directory.homes.entries(), ({ top }) => top)
    return paths.filter((path) => !path.includes('$') && entityManager?.register.find(path) === undefined)
  }

  /** Short replicated strings, which only trusted nodes can change. Undefined on a standalone node. */
  get settings(): Settings | undefined {
    return this.#node.cluster?.settings
  }

  /** Undefined on a standalone node, which receives no messages from others. */
  get messageFilters():
    | Pick<MessageFilters, 'set' | 'delete' | 'open' | 'isOpenByDefault' | 'senders'>
    | undefined {
    return this.#node.cluster?.messageFilters
  }

  /** The untrusted members that this node's filters let reach an app's entities or singletons. */
  exposures(): Exposure[] {
    const { cluster, definitions } = this.#node
    return cluster === undefined || definitions === undefined ? [] : exposuresOf(cluster, definitions)
  }

  /** Undefined on a node that cannot admit others. */
  get joinTokens(): JoinTokens | undefined {
    return this.#node.cluster?.joinTokens
  }

  /** Undefined on a node that has neither a cluster folder nor a store. */
  get enrolment(): Enrolment | undefined {
    const { clusterFiles: files, storeEnvironment: environment } = this.#node
    if (files === undefined && environment === undefined) return undefined
    return { folder: files?.folder, passphraseFile: files?.passphraseFile, environment }
  }

  isRevoked(peer: string): boolean {
    return this.#node.cluster?.facts.isRevoked(peer) === true
  }

  /** Removes a peer for good. @throws {Fault} `revocation-failed` `council-unreachable` */
  async revoke(peer: string, why: string): Promise<void> {
    const { cluster } = this.#node
    const decision = { why, atMs: Date.now(), by: cluster?.member ?? 0, facts: [] }
    const answer = await cluster?.councilClient.proposals.propose({ type: 'revoke', peer, decision })
    if (answer !== undefined && answer.type !== 'refused') return
    const reason = answer === undefined ? 'this node is not in a cluster' : 'the cluster refused'
    throw new Fault('revocation-failed', `Cannot revoke ${peer}: ${reason}`, {
      hint: 'Run "troupe cluster revoke" on a trusted node.',
    })
  }
}
