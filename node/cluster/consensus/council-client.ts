// Runs this node's council replica and exposes the replicated state and proposals.
import { AppliedIndex } from './applied-index.ts'
import { StateReplica } from './state-replica.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { isTrustedKind, mayPropose } from './proposal-authorization.ts'
import { Proposals } from './proposals.ts'
import { voterIdOf } from './voter-id.ts'
import { startCouncil } from '../../../runtime/cluster/council/start-council.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { Council } from '../../../runtime/cluster/council/council.ts'
import type { Peers } from '../peers/peers.ts'

export interface CouncilClientDeps extends Pick<
  ClusterDeps,
  'clock' | 'random' | 'storage' | 'founds' | 'transport' | 'definitions' | 'openCouncil'
> {
  readonly peers: Peers
  /** Voter ids of nodes that may know the leader. */
  contacts(): readonly number[]
}

/** Callbacks must not throw. */
export interface CouncilClientEvents {
  /** The leader, term or voter set changed. */
  changed(): void
  /** The local replica stopped because of a failure. */
  stopped(fault: Error): void
}

export class CouncilClient {
  readonly directory: StateReplica = new StateReplica()
  readonly applied: AppliedIndex = new AppliedIndex(() => this.council)
  readonly proposals: Proposals
  #council: Council | undefined = undefined

  constructor(isFrozen: () => boolean) {
    this.proposals = new Proposals(() => this.council, isFrozen)
  }

  get council(): Council {
    invariant(this.#council !== undefined, 'The council was used before it was started')
    return this.#council
  }

  get isOpen(): boolean {
    return this.#council !== undefined
  }

  get facts(): ClusterFacts {
    return this.directory.facts
  }

  /** @throws {Fault} `council-damaged` `disk-failed` */
  async open(deps: CouncilClientDeps, events: CouncilClientEvents): Promise<void> {
    const council = await (deps.openCouncil?.(this.directory, deps.peers) ?? this.#startRaft(deps))
    this.#council = council
    council.watch({
      changed: () => events.changed(),
      applied: (index) => this.applied.reached(index),
      stopped: (fault) => {
        if (fault !== undefined) events.stopped(fault)
      },
    })
  }

  #startRaft(deps: CouncilClientDeps): Promise<Council> {
    const { clock, random, storage, founds, transport, definitions, peers, contacts } = deps
    const goesAnywhere = (name: string): boolean => definitions.allowsUntrustedNodes(name)
    return startCouncil({
      self: voterIdOf(transport.peer),
      machine: this.directory,
      clock,
      random: random.fork('council'),
      storage,
      found: founds,
      contacts,
      send: (to, bytes) => peers.sendTo(to, 'council', bytes),
      admits: (seat, of, data) =>
        of === 'command' &&
        mayPropose({ facts: this.facts, goesAnywhere }, { seat, kind: peers.kindOf(seat) }, data),
      couldVote: (seat) => isTrustedKind(peers.kindOf(seat)),
    })
  }

  async close(): Promise<void> {
    await this.#council?.stop()
  }
}
