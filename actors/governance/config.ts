// The governance app's configuration.
import { appSettings, param } from 'troupe'
import type { Self } from 'troupe'
import type { MessagePolicy } from './message-policy.ts'
import type { Voter } from './voting/types.ts'

const dayMs = 86_400_000
/** The longest voting or credit period. */
const votingPeriodMsMax = 31_536_000_000
export const periodBounds = { min: 100, max: votingPeriodMsMax }
export const percentBounds = { min: 0, max: 100 }

export interface GovernanceConfig {
  readonly voters?: readonly Voter[] | undefined
  readonly messagePolicy?: MessagePolicy | undefined
  readonly rule: 'majority' | 'two-thirds'
  readonly quorumPercent: number
  readonly durationMs: number
  readonly credits: number
  readonly creditPeriodMs: number
  readonly locked: boolean
}

export const config = {
  voters: param.option(param.json<Voter[]>('the voters until the first change of voters; default: admin')),
  messagePolicy: param.option(
    param.json<MessagePolicy>('the message policy until one is set; default: allow'),
  ),
  rule: param.optionOr(
    param.choice('the default rule, and the weakest for executed proposals', ['majority', 'two-thirds']),
    'majority',
  ),
  quorumPercent: param.optionOr(param.count('the default quorum', percentBounds), 50),
  durationMs: param.optionOr(param.duration('the default voting period', periodBounds), dayMs),
  credits: param.optionOr(
    param.count("each voter's credits for quadratic votes", { min: 1, max: 100_000_000 }),
    100,
  ),
  creditPeriodMs: param.optionOr(param.duration('how long credits stay spent', periodBounds), 30 * dayMs),
  locked: param.flag('change voters, contracts and the message policy by vote only'),
}

export function configOf(self: Pick<Self, 'ref'>): GovernanceConfig {
  return appSettings<GovernanceConfig>(self, 'governance').config
}
