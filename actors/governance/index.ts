// Proposals, signed ballots, contracts and policies for messages between nodes.
export { app } from './app.ts'
export { governance } from './governance.ts'
export { signBallot } from './voting/ballot.ts'
export { generateVoterKey } from './voting/keys.ts'
export { applyRule, countVotes } from './voting/tally.ts'
export { verifyProposal } from './voting/verify.ts'
export type { GovernanceSettings } from './changes.ts'
export type { Governance, VoterInfo } from './governance.ts'
export type { MessagePolicy, MessageRule } from './message-policy.ts'
export type { ProposalFilter } from './registry.ts'
export type { VoterKey } from './voting/keys.ts'
export type {
  Ballot,
  Choice,
  Contract,
  Execution,
  NewProposal,
  NewVote,
  Proposal,
  ProposalRecord,
  ProposalStatus,
  ProposalSummary,
  Rule,
  Tally,
  Voter,
} from './voting/types.ts'
export type { Verification } from './voting/verify.ts'
