// The idempotent work that follows a proposal's events. A durable timer repeats it after a failure or a crash.
import { Fault } from 'troupe'
import { ledger } from 'troupe/ledger'
import { isChangeKind } from './changes.ts'
import { registryPath } from './message-policy.ts'
import { summaryOf, termsOf } from './proposal-state.ts'
import { registry } from './registry.ts'
import { asJson, isRefusal } from './requests.ts'
import { decide } from './voting/outcome.ts'
import type { Change } from './changes.ts'
import type { ProposalSelf } from './proposal-state.ts'
import type { VoterDefinition } from './voter.ts'

export const retryDelayMs = 1_000
const reminderMs = 5_000
const timerMsMax = 86_400_000

/** Call it before `persist`, so that the timer is committed together with the event. */
export function scheduleAdvance(self: ProposalSelf, delayMs = 0): void {
  self.after(Math.min(timerMsMax, Math.max(0, Math.ceil(delayMs))), 'advance', undefined, { durable: true })
}

export async function advance(self: ProposalSelf): Promise<void> {
  try {
    await applyDeadlines(self)
    await executeChange(self)
    await publish(self)
  } catch (error) {
    if (!Fault.is(error)) throw error
    self.log.warn(`Retrying the proposal's updates: ${error.message}`)
    return scheduleAdvance(self, retryDelayMs)
  }
  const { outcome, execution, lease } = self.state
  if (outcome.status === 'open') scheduleAdvance(self, termsOf(self.state).subject.deadlineMs - self.now())
  else if (execution?.status === 'running') scheduleAdvance(self, (lease?.untilMs ?? 0) - self.now())
  else self.cancel('advance')
}

/** Repeats until every policy voter has voted, because a voter's node may be lost. */
export function requestVotes(self: ProposalSelf, voter: VoterDefinition): void {
  const { subject, electorate } = termsOf(self.state)
  const { ballots, digest, outcome } = self.state
  const voted = new Set(ballots.map((ballot) => ballot.voter))
  const missing = electorate.filter(({ name, policy }) => policy !== undefined && !voted.has(name))
  if (outcome.status !== 'open' || missing.length === 0) return
  for (const { name, policy = '' } of missing) {
    const ref = self.entity(voter, name)
    ref.tell('consider', { name, policy, subject, digest, replyTo: self.path })
  }
  self.after(reminderMs, 'requestVotes', undefined, { durable: true })
}

async function applyDeadlines(self: ProposalSelf): Promise<void> {
  const terms = termsOf(self.state)
  const { outcome, ballots, execution, lease } = self.state
  if (outcome.status === 'open' && self.now() >= terms.subject.deadlineMs) {
    const final = await decide(terms, ballots, true)
    scheduleAdvance(self, retryDelayMs)
    await self.persist('counted', final)
  } else if (execution?.status === 'running' && self.now() >= (lease?.untilMs ?? 0)) {
    const error = 'The node stopped reporting. Check whether the command took effect; it is not run again.'
    scheduleAdvance(self, retryDelayMs)
    await self.persist('executed', { ...execution, status: 'interrupted', error })
  }
}

/** The registry deduplicates by digest, so the change is applied exactly once. */
async function executeChange(self: ProposalSelf): Promise<void> {
  const { kind, data } = termsOf(self.state).subject
  if (self.state.execution?.status !== 'pending' || !isChangeKind(kind)) return
  const ref = self.lookup(registry, registryPath)
  scheduleAdvance(self, retryDelayMs)
  try {
    await ref.ask('change', { id: self.state.digest, change: { kind, data } as Change })
    await self.persist('executed', { status: 'done' })
  } catch (error) {
    if (!isRefusal(error)) throw error
    await self.persist('executed', { status: 'failed', error: error.message })
  }
}

/** The ledger comes first: nodes find commands through the index, so none runs before its vote is recorded. */
async function publish(self: ProposalSelf): Promise<void> {
  const { outbox, revision, outcome, ballots } = self.state
  if (outbox.length === 0) return
  for (const entry of outbox) await ledger(self).append(entry)
  const counted = outcome.status === 'withdrawn' ? [] : ballots.map((ballot) => ballot.voter)
  const update = {
    summary: summaryOf(self.state),
    revision,
    charged: outcome.status === 'open' ? undefined : counted,
  }
  const ref = self.lookup(registry, registryPath)
  await ref.ask('index', asJson(update))
  scheduleAdvance(self, retryDelayMs)
  await self.persist('published', outbox.length)
}
