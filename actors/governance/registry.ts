// The durable singleton with the voters, their credits, the contracts, the message policy and an index of proposals.
import { hash } from 'node:crypto'
import { Fault, defineActor } from 'troupe'
import { applyChange, initialSettings } from './changes.ts'
import { configOf } from './config.ts'
import { refusal } from './voting/ballot.ts'
import type { Self } from 'troupe'
import type { Change, GovernanceSettings } from './changes.ts'
import type { ProposalStatus, ProposalSummary } from './voting/types.ts'

/** The most open proposals of one proposer. Further ones are refused. */
const openProposalsMax = 100
/** Finished proposals that are listed. Older ones can still be read by ID. */
const listedProposalsMax = 1_000

export interface ProposalFilter {
  readonly status?: ProposalStatus | undefined
  readonly kind?: string | undefined
  /** Default 50. */
  readonly limit?: number | undefined
}

interface Charge {
  readonly proposal: string
  readonly voter: string
  readonly cost: number
}

interface IndexUpdate {
  readonly summary: ProposalSummary
  readonly revision: number
  /** Set once the proposal has closed: the voters whose charges stand. The others are refunded. */
  readonly charged: readonly string[] | undefined
}

interface RegistryState {
  changed: Partial<GovernanceSettings>
  readonly changeIds: Set<string>
  charges: (Charge & { readonly untilMs: number })[]
  readonly index: Map<string, Omit<IndexUpdate, 'charged'>>
}

type Registry = Pick<Self, 'ref' | 'now'> & {
  state: RegistryState
  resources: { initial: GovernanceSettings }
}

const policyHashes = new WeakMap<object, string>()

export const registry = defineActor('governance-registry', {
  state: (): RegistryState => ({ changed: {}, changeIds: new Set(), charges: [], index: new Map() }),
  events: {
    changed(state, { id, settings }: { id: string; settings: Partial<GovernanceSettings> }) {
      state.changed = { ...state.changed, ...settings }
      state.changeIds.add(id)
    },
    charged(state, { atMs, ...charge }: Charge & { atMs: number; untilMs: number }) {
      const isReplaced = ({ proposal, voter }: Charge) =>
        proposal === charge.proposal && voter === charge.voter
      state.charges = [...state.charges.filter((one) => one.untilMs > atMs && !isReplaced(one)), charge]
    },
    indexed(state, { summary, revision, charged }: IndexUpdate) {
      state.index.set(summary.id, { summary, revision })
      if (charged === undefined) return
      state.charges = state.charges.filter(
        ({ proposal, voter }) => proposal !== summary.id || charged.includes(voter),
      )
      const finished = summaries(state).filter((one) => one.status !== 'open' && !awaitsExecutor(one))
      for (const { id } of finished.slice(listedProposalsMax)) state.index.delete(id)
    },
  },
  snapshots: { deletesEvents: true },
  resources: { initial: (self) => initialSettings(configOf(self)) },
  internal: ['change', 'charge', 'index'],
  on: {
    settings: (self) => settingsOf(self),

    /** The settings for a new proposal. */
    admit(self, proposer: string): GovernanceSettings {
      const open = summaries(self.state).filter((one) => one.status === 'open' && one.proposer === proposer)
      if (open.length < openProposalsMax) return settingsOf(self)
      throw new Fault(
        'proposal-limited',
        `Cannot open a proposal: "${proposer}" has ${open.length} open ones`,
        {
          hint: 'Vote on some of them, or withdraw them.',
        },
      )
    },

    async change(self, request: { id: string; change: Change }) {
      const { id, change } = request
      if (!self.state.changeIds.has(id))
        await self.persist('changed', { id, settings: applyChange(settingsOf(self), change) })
    },

    credits: (self, voter: string) => creditsLeft(self, voter),

    /** Replaces an earlier charge for the same ballot, which a crash may have left behind. */
    async charge(self, request: Charge) {
      const charge = request
      const left = creditsLeft(self, charge.voter, charge.proposal)
      if (charge.cost > left) {
        throw new Fault(
          'ballot-over-budget',
          `${refusal(charge.voter)}: it costs ${charge.cost} credits, and the voter has ${left}`,
          {
            hint:
              left === 0
                ? 'Abstain, or wait for credits to return.'
                : `Reduce the votes to ${Math.floor(Math.sqrt(left))}.`,
          },
        )
      }
      await self.persist('charged', {
        ...charge,
        atMs: self.now(),
        untilMs: self.now() + configOf(self).creditPeriodMs,
      })
    },

    async index(self, request: IndexUpdate) {
      const update = request
      if (update.revision > (self.state.index.get(update.summary.id)?.revision ?? 0))
        await self.persist('indexed', update)
    },

    list(self, filter: ProposalFilter): ProposalSummary[] {
      const { status, kind, limit = 50 } = Object(filter) as ProposalFilter
      const matches = (one: ProposalSummary) =>
        one.status === (status ?? one.status) && one.kind === (kind ?? one.kind)
      return summaries(self.state).filter(matches).slice(0, limit)
    },

    /** Every node asks this periodically. The policy is sent only if the node does not have it. */
    poll(self, knownHash: string) {
      const { messagePolicy } = settingsOf(self)
      const policyHash = policyHashes.get(messagePolicy) ?? hash('sha256', JSON.stringify(messagePolicy))
      policyHashes.set(messagePolicy, policyHash)
      const all = summaries(self.state)
      return {
        policyHash,
        messagePolicy: policyHash === knownHash ? undefined : messagePolicy,
        pending: all.filter(awaitsExecutor).map(({ id }) => id),
        open: all.filter(({ status }) => status === 'open').length,
      }
    },
  },
})

function settingsOf({ state, resources }: Registry): GovernanceSettings {
  return { ...resources.initial, ...state.changed }
}

/** Newest first. */
function summaries({ index }: RegistryState): ProposalSummary[] {
  return Array.from(index.values(), ({ summary }) => summary).toReversed()
}

function awaitsExecutor({ kind, execution }: ProposalSummary): boolean {
  return kind === 'command' && execution?.status === 'pending'
}

function creditsLeft(self: Registry, voter: string, exceptProposal?: string): number {
  let left = configOf(self).credits
  for (const charge of self.state.charges)
    if (charge.voter === voter && charge.proposal !== exceptProposal && charge.untilMs > self.now())
      left -= charge.cost
  return Math.max(0, left)
}
