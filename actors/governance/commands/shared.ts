// Parameters, file parsing and output that the governance commands share.
import { Fault, param } from 'troupe'
import { ballotVotesMax } from '../voting/ballot.ts'
import { choices } from '../voting/types.ts'
import type { Caller } from 'troupe'
import type { Proposal } from '../voting/types.ts'

export const voteParameters = {
  choice: param.choice('your vote', choices),
  votes: param.optionOr(
    param.count('votes in a quadratic vote; n cost n² credits', { min: 1, max: ballotVotesMax }),
    1,
  ),
  reason: param.option(param.text('a comment, signed with the ballot')),
}

/** The local console and the administrator token are the same voter. */
export function voterName({ id, kind }: Caller): string {
  return kind === 'system' && id === 'system' ? 'admin' : id
}

/** The error leaves out the parser's message, which could quote a private key. */
export function parseJsonFile(what: string, file: { text(): string }): unknown {
  const text = file.text()
  try {
    return JSON.parse(text)
  } catch {
    throw new Fault('file-invalid', `Cannot read the ${what}: it is not complete JSON`, {
      hint: 'Pass the unchanged file that "voter keygen", "proposal export" or "ballot sign" wrote.',
    })
  }
}

/** Keeps other people's text from adding lines or terminal escapes to the output. */
export function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Bidi_Control}]+/gu, ' ')
}

export function renderProposal(proposal: Proposal): string {
  const { ballots, execution, data } = proposal
  const missing = proposal.electorate.filter((name) => !ballots.some(({ voter }) => voter === name))
  const rows: (readonly [string, string])[] = [
    ['id', proposal.id],
    ['title', proposal.title],
    ['text', proposal.text],
    ['kind', proposal.kind],
    ['data', data === null ? '' : JSON.stringify(data)],
    ['proposer', proposal.proposer],
    ['rule', `${proposal.rule}, quorum ${proposal.quorumPercent}%`],
    ['deadline', new Date(proposal.deadlineMs).toISOString()],
    ['status', `${proposal.status}: ${proposal.reason}`],
    ...ballots.map(
      ({ voter, choice, votes, reason }) =>
        ['ballot', `${voter}: ${choice}${votes > 1 ? ` × ${votes}` : ''}  ${reason}`] as const,
    ),
    ['no ballot', missing.join(', ')],
    ...proposal.contracts.map(
      ({ name, isSatisfied, reason, steps }) =>
        ['contract', `${name}: ${isSatisfied ? 'satisfied' : reason} (${steps} steps)`] as const,
    ),
    ['execution', [execution?.status, execution?.error].filter(Boolean).join(': ')],
  ]
  return rows
    .filter(([, value]) => value !== '')
    .map(([label, value]) => `${label.padEnd(11)}${oneLine(value).trimEnd()}`)
    .join('\n')
}

/** ASCII survives terminal escaping and re-encoding, which would invalidate a signature. */
export function asciiJson(value: unknown): string {
  return JSON.stringify(value, undefined, 2).replaceAll(/[^\n -~]/g, escape)
}

function escape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
