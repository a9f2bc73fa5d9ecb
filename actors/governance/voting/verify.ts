// Reads an exported proposal, checks its signatures and recomputes its outcome.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import * as v from 'valibot'
import { choice, list, object } from '../../shared/schemas.ts'
import { checkBallot, digestOf, parseBallot } from './ballot.ts'
import { filledText, read } from './input.ts'
import { decide } from './outcome.ts'
import { rules, statuses } from './types.ts'
import type { Outcome, ProposalRecord } from './types.ts'

/** The most voters of a cluster. */
export const governanceVotersMax = 500
/** The most contracts of a cluster. */
export const governanceContractsMax = 32

const any = v.optional(v.unknown())
const voter = object({
  name: any,
  generation: any,
  policy: any,
  publicKey: filledText(4_096),
  hasOwnKey: any,
})
const recordSchema = object({
  terms: object({
    version: v.literal(1, 'is not 1'),
    cluster: any,
    subject: v.looseObject({ rule: choice(rules) }, 'must be an object'),
    electorate: list(voter, governanceVotersMax),
    contracts: list(object({ name: any, source: filledText(65_536), kinds: any }), governanceContractsMax),
  }),
  ballots: list(v.unknown(), governanceVotersMax),
  outcome: object({ status: choice(statuses), reason: any, contracts: any }),
})

export interface Verification extends Outcome {
  readonly digest: string
  readonly ballots: number
}

/** Checks the shape only. The terms are returned unchanged, because their digest is signed. */
export function parseRecord(value: unknown): ProposalRecord {
  return {
    ...(value as ProposalRecord),
    ballots: read('export', recordSchema, value).ballots.map(parseBallot),
  }
}

/** @throws {Fault} `export-invalid`, a `ballot-…` refusal or `proposal-inconsistent` */
export async function verifyProposal(record: unknown): Promise<Verification> {
  const { terms, ballots, outcome } = parseRecord(record)
  const digest = digestOf(terms)
  for (const [index, ballot] of ballots.entries()) checkBallot(terms, digest, ballots.slice(0, index), ballot)
  let expected = await decide(terms, ballots, false)
  if (expected.status === 'open' && outcome.status === 'withdrawn')
    expected = { ...expected, status: 'withdrawn', reason: outcome.reason }
  else if (expected.status === 'open' && outcome.status !== 'open')
    expected = await decide(terms, ballots, true)
  if (isDeepStrictEqual(expected, outcome)) return { digest, ballots: ballots.length, ...expected }
  throw new Fault(
    'proposal-inconsistent',
    `The recorded outcome (${outcome.status}) differs from the recomputed one (${expected.status}: ${expected.reason})`,
    {
      hint: "Compare the record with the proposal's ledger entries, using the version of Troupe that closed it.",
    },
  )
}
