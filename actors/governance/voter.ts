// One entity per voter. It signs a person's ballots, or evaluates a policy in the sandbox and signs the result.
// A voter with a key of its own signs elsewhere, so its entity only knows what waits for it.
import { Fault, defineActor } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { registryPath } from './message-policy.ts'
import { registry } from './registry.ts'
import { isRefusal } from './requests.ts'
import { signBallot } from './voting/ballot.ts'
import { shorten } from './voting/input.ts'
import { hostedKey } from './voting/keys.ts'
import { loadDeterministic } from './voting/scripts.ts'
import type { AppContext, Ref, Self } from 'troupe'
import type { Ballot, NewVote, Subject, Proposal, ProposalSummary } from './voting/types.ts'
import type { Host } from './requests.ts'

const activationMs = 1_000

export interface Submission {
  readonly ballot: Ballot
  /** The same in each retry. */
  readonly requestId: string
}

export interface CastRequest extends Pick<Submission, 'requestId'> {
  readonly proposal: string
  readonly vote: NewVote
}

/** What a voter asks of a proposal. */
export interface ProposalProtocol {
  get(): Proposal
  voter(name: string): {
    readonly policy?: string | undefined
    readonly hasOwnKey?: boolean
    readonly digest: string
  }
  submit(submission: Submission): Proposal
}

interface VoteRequest {
  readonly name: string
  readonly policy: string
  readonly subject: Subject
  readonly digest: string
  readonly replyTo: string
}

export type ProposalOf = (host: Host, id: string) => Ref<ProposalProtocol>
export type VoterDefinition = ReturnType<typeof defineVoter>

/** Voters and proposals refer to each other, so the proposal's module calls this. */
export const defineVoter = (proposalOf: ProposalOf, pathOf: (host: Host, name: string) => string) =>
  defineActor('governance-voter', {
    // Only the app's own code, which has authenticated the person, can have a ballot signed.
    internal: ['activate', 'cast', 'consider'],
    readOnly: ['waiting'],
    on: {
      activate() {},

      /** The open proposals that lack this voter's ballot, those that close soonest first. */
      async waiting(self): Promise<ProposalSummary[]> {
        const open = await self.lookup(registry, registryPath).ask('list', { status: 'open', limit: 1_000 })
        const waiting: ProposalSummary[] = []
        for (const summary of open.toSorted((a, b) => a.deadlineMs - b.deadlineMs)) {
          const { status, electorate, ballots } = await proposalOf(self, summary.id).ask('get')
          const name = electorate.find((one) => pathOf(self, one) === self.path)
          const hasVoted = ballots.some((ballot) => ballot.voter === name)
          if (status === 'open' && name !== undefined && !hasVoted) waiting.push(summary)
        }
        return waiting
      },

      cast(self, request: CastRequest): Promise<Proposal> {
        const { voter } = request.vote
        if (pathOf(self, voter) === self.path)
          return castBallot(self, proposalOf(self, request.proposal), request)
        throw new Fault('ballot-forbidden', `Cannot sign for "${voter}" in the actor of another voter`, {
          hint: 'Use "proposal vote".',
        })
      },

      async consider(self, request: VoteRequest) {
        const body = request
        try {
          await voteOrAbstain(self, body)
        } catch (error) {
          if (!Fault.is(error)) throw error
          if (!isRefusal(error)) self.log.warn(`Cannot vote on "${body.subject.id}" yet: ${String(error)}`)
        }
      },
    },
  })

/** Signs with the key that the cluster holds for a person, and submits the ballot. @throws {Fault} `ballot-forbidden` */
export async function castBallot(
  host: Host,
  proposal: Ref<ProposalProtocol>,
  { proposal: id, vote, requestId }: CastRequest,
): Promise<Proposal> {
  const name = vote.voter
  const { policy, hasOwnKey, digest } = await proposal.ask('voter', name, { retry: true })
  if (hasOwnKey === true || policy !== undefined) {
    throw new Fault('ballot-forbidden', `Cannot sign for "${name}": this voter signs its own ballots`, {
      hint:
        hasOwnKey === true ? 'Use "ballot sign" and "ballot submit".' : 'A policy voter votes automatically.',
    })
  }
  const ballot = signBallot({ id, digest }, vote, hostedKey(clusterKey(host), name))
  return await proposal.ask('submit', { ballot, requestId }, { retry: true })
}

/** The path of a voter. Activates the voter, which stores nothing and so has no actor between votes. */
export async function pathOfVoter(
  voter: VoterDefinition,
  name: string,
  { node }: Pick<AppContext, 'node'>,
): Promise<string | undefined> {
  if (name.includes('/')) return undefined
  const { voters } = await node.lookup(registry, registryPath).ask('settings')
  if (!voters.some((one) => one.name === name)) return undefined
  const ref = node.entity(voter, name)
  // A suspended or busy voter does not answer, and is in memory already.
  await ref.ask('activate', undefined, { timeoutMs: activationMs }).catch(() => undefined)
  return ref.path
}

/** A policy that fails, or whose ballot is invalid or over budget, abstains with the reason. */
async function voteOrAbstain(
  self: Pick<Self, 'ref' | 'lookup'>,
  { name, policy, subject, digest, replyTo }: VoteRequest,
): Promise<void> {
  const key = hostedKey(clusterKey(self), name)
  const submit = async (vote: Omit<NewVote, 'voter'>) => {
    const ballot = signBallot({ id: subject.id, digest }, { ...vote, voter: name }, key)
    await self
      .lookup<{ submit(submission: Submission): unknown }>(replyTo)
      .ask('submit', { ballot, requestId: 'policy' })
  }
  const credits = await self.lookup(registry, registryPath).ask('credits', name)
  try {
    const script = await loadDeterministic(name, policy)
    const { value } = script.call('vote', [subject, { credits }], { now: subject.createdMs })
    await submit((typeof value === 'object' ? value : { choice: value }) as NewVote)
  } catch (error) {
    if (!Fault.is(error) || !/^sandbox-|^ballot-(invalid|over-budget)$/.test(error.code)) throw error
    await submit({ choice: 'abstain', reason: shorten(`The policy failed: ${error.message}`) })
  }
}
