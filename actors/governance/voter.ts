// One entity per policy voter. It evaluates its policy in the sandbox and submits a signed ballot.
import { Fault, defineActor } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { registryPath } from './message-policy.ts'
import { registry } from './registry.ts'
import { isRefusal } from './requests.ts'
import { signBallot } from './voting/ballot.ts'
import { shorten } from './voting/input.ts'
import { hostedKey } from './voting/keys.ts'
import { loadDeterministic } from './voting/scripts.ts'
import type { AppContext, Self } from 'troupe'
import type { Ballot, NewVote, Subject } from './voting/types.ts'

const activationMs = 1_000

export interface Submission {
  readonly ballot: Ballot
  /** The same in each retry. */
  readonly requestId: string
}

interface VoteRequest {
  readonly name: string
  readonly policy: string
  readonly subject: Subject
  readonly digest: string
  readonly replyTo: string
}

export const voter = defineActor('governance-voter', {
  internal: true,
  on: {
    activate() {},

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

/** The path of a policy voter. Activates the voter, which stores nothing and so has no actor between votes. */
export async function pathOfVoter(
  name: string,
  { node }: Pick<AppContext, 'node'>,
): Promise<string | undefined> {
  if (name.includes('/')) return undefined
  const { voters } = await node.lookup(registry, registryPath).ask('settings')
  if (!voters.some((one) => one.name === name && one.policy !== undefined)) return undefined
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
