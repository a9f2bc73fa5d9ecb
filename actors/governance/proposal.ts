// One durable entity per proposal. It accepts ballots and grants the right to execute once.
import { Fault, defineActor } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { configOf } from './config.ts'
import { registryPath } from './message-policy.ts'
import { advance, requestVotes, retryDelayMs, scheduleAdvance } from './proposal-progress.ts'
import { events, initialState, termsOf, viewOf } from './proposal-state.ts'
import { registry } from './registry.ts'
import { createTerms } from './terms.ts'
import { checkBallot, eligibleVoter, parseBallot, refusal } from './voting/ballot.ts'
import { decide } from './voting/outcome.ts'
import { costOf } from './voting/tally.ts'
import { defineVoter } from './voter.ts'
import type { ProposalSelf } from './proposal-state.ts'
import type { CommandData } from './terms.ts'
import type { Submission, ProposalProtocol, VoterDefinition } from './voter.ts'
import type { Ballot, NewProposal, Proposal, ProposalRecord } from './voting/types.ts'
import type { Ref, Self } from 'troupe'

/** How long a node that runs a passed command may stay silent before the execution counts as interrupted. */
export const executionLeaseMsMax = 30_000

export const proposal = defineActor('governance-proposal', {
  state: initialState,
  events,
  internal: ['open', 'withdraw', 'claim', 'report'],
  on: {
    async open(self, request: NewProposal): Promise<Proposal> {
      const given = request
      if (self.state.terms !== undefined) return viewOf(self.state)
      const settings = await self.lookup(registry, registryPath).ask('admit', given.proposer ?? 'system')
      const terms = await createTerms(given, {
        settings,
        config: configOf(self),
        key: clusterKey(self),
        nowMs: Math.floor(self.now()),
      })
      const outcome = await decide(terms, [], false)
      scheduleAdvance(self, retryDelayMs)
      self.after(0, 'requestVotes', undefined, { durable: true })
      await self.persistAll([
        ['opened', terms],
        ['counted', outcome],
      ])
      await advance(self)
      return viewOf(self.state)
    },

    /** Anyone may send it, because the ballot has the voter's signature. */
    async submit(self, submission: Submission): Promise<Proposal> {
      const { ballot: given, requestId } = Object(submission) as Partial<Submission>
      const ballot = parseBallot(given)
      const id = typeof requestId === 'string' ? `${ballot.voter} ${requestId.slice(0, 64)}` : ''
      if (id === '' || !self.state.requestIds.has(id)) await accept(self, ballot, id)
      return viewOf(self.state)
    },

    async withdraw(self, request: string): Promise<Proposal> {
      const reason = request
      if (isOpen(self)) {
        scheduleAdvance(self, retryDelayMs)
        await self.persist('counted', { ...self.state.outcome, status: 'withdrawn', reason })
      }
      await advance(self)
      return viewOf(self.state)
    },

    /** Returns the command to the first node that asks. The same token renews the lease. */
    async claim(self, request: { token: string; node: string }): Promise<CommandData | undefined> {
      const { token, node } = request
      const { execution, lease } = self.state
      const isFirst = execution?.status === 'pending'
      if (!isFirst && (execution?.status !== 'running' || lease?.token !== token)) return undefined
      const renewed = { token, untilMs: self.now() + executionLeaseMsMax }
      scheduleAdvance(self)
      if (isFirst)
        await self.persistAll([
          ['leased', renewed],
          ['executed', { status: 'running', node }],
        ])
      else await self.persist('leased', renewed)
      return termsOf(self.state).subject.data as CommandData
    },

    /** A late report replaces `interrupted`. */
    async report(self, request: { token: string; error: string | undefined }) {
      const { token, error } = request
      const { execution, lease } = self.state
      if (lease?.token !== token || execution?.status === 'done' || execution?.status === 'failed') return
      scheduleAdvance(self)
      await self.persist('executed', { ...execution, status: error === undefined ? 'done' : 'failed', error })
    },

    async advance(self) {
      if (self.state.terms !== undefined) await advance(self)
    },
    requestVotes(self) {
      if (self.state.terms !== undefined) requestVotes(self, voter)
    },

    get: ({ state }) => viewOf(state),
    voter: ({ state }, name: string) => ({ ...eligibleVoter(termsOf(state), name), digest: state.digest }),
    export: ({ state }): ProposalRecord => ({
      terms: termsOf(state),
      ballots: [...state.ballots],
      outcome: state.outcome,
    }),
  },
})

export const voter: VoterDefinition = defineVoter(
  (host, id): Ref<ProposalProtocol> => (host as Pick<Self, 'entity'>).entity(proposal, id),
  (host, name): string => (host as Pick<Self, 'entity'>).entity(voter, name).path,
)

function isOpen(self: ProposalSelf): boolean {
  return self.state.outcome.status === 'open' && self.now() < termsOf(self.state).subject.deadlineMs
}

async function accept(self: ProposalSelf, ballot: Ballot, requestId: string): Promise<void> {
  const terms = termsOf(self.state)
  const { id, rule, deadlineMs } = terms.subject
  checkBallot(terms, self.state.digest, self.state.ballots, ballot)
  if (!isOpen(self)) {
    const cause =
      self.now() >= deadlineMs
        ? `the deadline was ${new Date(deadlineMs).toISOString()}`
        : `the vote has closed as "${self.state.outcome.status}"`
    throw new Fault('ballot-late', `${refusal(ballot.voter)}: ${cause}`, {
      hint: 'Create a new proposal to vote again.',
      details: { status: 409 },
    })
  }
  if (rule === 'quadratic') {
    const ref = self.lookup(registry, registryPath)
    await ref.ask('charge', { proposal: id, voter: ballot.voter, cost: costOf(ballot) })
  }
  const outcome = await decide(terms, [...self.state.ballots, ballot], false)
  scheduleAdvance(self)
  await self.persistAll([
    ['voted', { ballot, requestId }],
    ['counted', outcome],
  ])
  if (outcome.status !== 'open') await advance(self)
}
