// The API for proposals and ballots, from the main thread or an actor.
import { randomBytes, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { fingerprint } from '../shared/ml-dsa.ts'
import { object } from '../shared/schemas.ts'
import { clusterKey } from 'troupe/identity'
import { registryPath } from './message-policy.ts'
import { proposal, voter } from './proposal.ts'
import { registry } from './registry.ts'
import { asJson } from './requests.ts'
import { parseBallot } from './voting/ballot.ts'
import { plainName, read, shorten } from './voting/input.ts'
import { hostedKey } from './voting/keys.ts'
import { castBallot } from './voter.ts'
import type { Node, RefOf, Self } from 'troupe'
import type { GovernanceSettings } from './changes.ts'
import type { ProposalFilter } from './registry.ts'
import type { Host } from './requests.ts'
import type {
  Ballot,
  NewProposal,
  NewVote,
  Proposal,
  ProposalRecord,
  ProposalSummary,
} from './voting/types.ts'

const waitIntervalMs = 200
/** The format level at which every node's voters know `cast`. */
const castingLevel = 11
const retried = { retry: true } as const

export interface VoterInfo {
  readonly name: string
  readonly type: 'person' | 'policy'
  readonly hasOwnKey: boolean
  /** The SHA-256 fingerprint of the public key. */
  readonly key: string
  readonly credits: number
  readonly policy?: string | undefined
}

/** The cluster's governance. Requests are retried through a failover for 30 s. */
export function governance(host: Host): Governance {
  return new Governance(host)
}

export class Governance {
  readonly #host: Host
  readonly #registry: RefOf<typeof registry>

  constructor(host: Host) {
    this.#host = host
    this.#registry = (host as Pick<Self, 'lookup'>).lookup(registry, registryPath)
  }

  /** @throws {Fault} `proposal-invalid` `proposal-limited` `voter-unknown` */
  async propose(given: NewProposal): Promise<Proposal> {
    const id = given.id ?? `p-${randomBytes(6).toString('hex')}`
    const ref = this.#proposal(id)
    return ref.ask('open', asJson({ ...given, id }), retried)
  }

  /** @throws {Fault} `proposal-unknown` */
  get(id: string): Promise<Proposal> {
    return this.#proposal(id).ask('get', undefined, retried)
  }

  /** The terms, keys and signed ballots, for `verifyProposal`. */
  export(id: string): Promise<ProposalRecord> {
    return this.#proposal(id).ask('export', undefined, retried)
  }

  /** Newest first. */
  list(filter: ProposalFilter = {}): Promise<ProposalSummary[]> {
    return this.#registry.ask('list', filter, retried)
  }

  /** Waits until the vote has closed and any execution has ended. @throws {Fault} `proposal-timeout` */
  async wait(
    id: string,
    { timeoutMs = Infinity, signal }: { timeoutMs?: number; signal?: AbortSignal } = {},
  ): Promise<Proposal> {
    const deadlineMs = performance.now() + timeoutMs
    for (;;) {
      const current = await this.get(id)
      const stage = current.execution?.status ?? current.status
      if (!['open', 'pending', 'running'].includes(stage)) return current
      if (performance.now() >= deadlineMs) {
        throw new Fault('proposal-timeout', `The proposal "${id}" is still ${stage} after ${timeoutMs} ms`, {
          hint: 'Wait longer. "proposal show" lists who has not voted.',
        })
      }
      await sleep(waitIntervalMs, undefined, { signal })
    }
  }

  /** Refunds the voters' credits. Has no effect on a closed proposal. */
  async withdraw(id: string, reason = 'Withdrawn by the proposer'): Promise<Proposal> {
    const ref = this.#proposal(id)
    return ref.ask('withdraw', shorten(reason), retried)
  }

  /** Votes for a person whose key the cluster holds. The caller must have authenticated that person. */
  async vote(id: string, vote: NewVote): Promise<Proposal> {
    const { name } = await this.#proposal(id).ask('voter', vote.voter, retried)
    const request = { proposal: id, vote: { ...vote, voter: name }, requestId: randomUUID() }
    const host = this.#host as Host & (Pick<Self, 'node'> | Node)
    const { formatLevel } = 'node' in host ? host.node : host
    // A node of the previous release may host the voter, and cannot sign for a person.
    if (formatLevel < castingLevel) return await castBallot(this.#host, this.#proposal(id), request)
    return await (host as Pick<Self, 'entity'>).entity(voter, name).ask('cast', request, retried)
  }

  /** @throws {Fault} `ballot-invalid` `ballot-ineligible` `ballot-forged` `ballot-duplicate` `ballot-late` `ballot-over-budget` */
  async submit(ballot: Ballot): Promise<Proposal> {
    const submission = { ballot: parseBallot(ballot), requestId: randomUUID() }
    return this.#proposal(ballot.proposal).ask('submit', submission, retried)
  }

  /** The current voters, contracts and message policy. */
  settings(): Promise<GovernanceSettings> {
    return this.#registry.ask('settings', undefined, retried)
  }

  async voters(): Promise<VoterInfo[]> {
    const cluster = clusterKey(this.#host)
    const { voters } = await this.settings()
    return Promise.all(
      voters.map(async ({ name, policy, publicKey }) => ({
        name,
        type: policy === undefined ? 'person' : 'policy',
        hasOwnKey: publicKey !== undefined,
        credits: await this.#registry.ask('credits', name, retried),
        key: fingerprint(publicKey ?? hostedKey(cluster, name).publicKey),
        policy,
      })),
    )
  }

  #proposal(id: string): RefOf<typeof proposal> {
    return (this.#host as Pick<Self, 'entity'>).entity(
      proposal,
      read('proposal', object({ id: plainName }), { id }).id,
    )
  }
}
