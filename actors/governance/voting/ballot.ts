// Signs ballots and checks them against a proposal's terms.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import * as v from 'valibot'
import { choice as oneOf, object, unicode, whole } from '../../shared/schemas.ts'
import { filledText, plainName, read, voteReasonLengthMax } from './input.ts'
import { signText, verifyText } from './keys.ts'
import { choices } from './types.ts'
import type { VoterKey } from './keys.ts'
import type { Ballot, EligibleVoter, NewVote, Proposal, Terms, Vote } from './types.ts'

/** The most votes on one quadratic ballot. */
export const ballotVotesMax = 10_000
const signatureLength = 4_412
const voteFields = {
  voter: plainName,
  choice: oneOf(choices),
  votes: v.nullish(whole(1, ballotVotesMax), 1),
  reason: v.nullish(unicode(voteReasonLengthMax), ''),
}
const ballotSchema = object({ proposal: plainName, ...voteFields, signature: filledText(signatureLength) })

export function digestOf(terms: Terms): string {
  return hash('sha256', JSON.stringify(terms))
}

/** @throws {Fault} `ballot-invalid` `key-invalid` */
export function signBallot(
  { id, digest }: Pick<Proposal, 'id' | 'digest'>,
  given: NewVote,
  key: VoterKey,
): Ballot {
  const vote = read('ballot', object(voteFields), given)
  return { proposal: id, ...vote, signature: signText(key, signedText(digest, vote)) }
}

export function parseBallot(value: unknown): Ballot {
  return read('ballot', ballotSchema, value)
}

export function eligibleVoter({ electorate }: Terms, name: string): EligibleVoter {
  const voter = electorate.find((one) => one.name === name)
  if (voter !== undefined) return voter
  throw new Fault('ballot-ineligible', `${refusal(name)}: this voter is not in the proposal's electorate`, {
    hint: 'The electorate is frozen when a proposal opens. "proposal show" lists it.',
    details: { status: 403 },
  })
}

/** The checks that need neither a clock nor the voter's credits. */
export function checkBallot(terms: Terms, digest: string, earlier: readonly Vote[], ballot: Ballot): void {
  const { voter, votes, choice, signature } = ballot
  const { publicKey } = eligibleVoter(terms, voter)
  if (ballot.proposal !== terms.subject.id || !verifyText(publicKey, signedText(digest, ballot), signature)) {
    throw new Fault(
      'ballot-forged',
      `${refusal(voter)}: its signature does not match the voter's key and this proposal`,
      {
        hint: 'Sign with the key that was registered when the proposal opened, and do not edit the ballot.',
        details: { status: 403 },
      },
    )
  }
  const first = earlier.find((one) => one.voter === voter)
  if (first !== undefined) {
    throw new Fault('ballot-duplicate', `${refusal(voter)}: this voter has already voted "${first.choice}"`, {
      hint: 'The first ballot counts and cannot be changed.',
      details: { status: 409 },
    })
  }
  if (votes > 1 && (terms.subject.rule !== 'quadratic' || choice === 'abstain')) {
    throw new Fault('ballot-invalid', `${refusal(voter)}: it has ${votes} votes instead of one`, {
      hint: 'Only a yes or no in a quadratic vote can have more than one vote.',
    })
  }
}

export function refusal(voter: string): string {
  return `Cannot accept the ballot of "${voter}"`
}

function signedText(digest: string, { voter, choice, votes, reason }: Vote): string {
  return JSON.stringify(['troupe-ballot-1', digest, voter, choice, votes, reason])
}
