// Validates a new proposal and freezes its electorate, rule and contracts.
import * as v from 'valibot'
import { choice, object, record, unicode, whole } from '../shared/schemas.ts'
import { applyChange, findNamed, isChangeKind, isExecuted, parseChange } from './changes.ts'
import { percentBounds, periodBounds } from './config.ts'
import { filledText, invalid, plainName, plainNames, read } from './voting/input.ts'
import { hostedKey } from './voting/keys.ts'
import { rules } from './voting/types.ts'
import { governanceVotersMax } from './voting/verify.ts'
import { wildcardMatcher } from './wildcard.ts'
import type { ClusterKey } from 'troupe/identity'
import type { GovernanceSettings } from './changes.ts'
import type { GovernanceConfig } from './config.ts'
import type { EligibleVoter, Subject, Terms, Voter } from './voting/types.ts'

/** The longest title of a proposal, in characters. */
const proposalTitleLengthMax = 500
/** The longest description of a proposal, in characters. */
const proposalTextLengthMax = 20_000
/** The largest data of a proposal, in bytes of JSON. */
const proposalDataBytesMax = 65_536
/** The deepest nesting of a proposal's data. */
const proposalDataDepthMax = 24
const newProposal = object({
  id: plainName,
  kind: v.nullish(plainName, 'decision'),
  title: filledText(proposalTitleLengthMax),
  text: v.nullish(unicode(proposalTextLengthMax), ''),
  data: v.optional(v.unknown(), null),
  proposer: v.nullish(plainName, 'system'),
  rule: v.nullish(choice(rules)),
  quorumPercent: v.nullish(whole(percentBounds.min, percentBounds.max)),
  durationMs: v.nullish(whole(periodBounds.min, periodBounds.max)),
  electorate: v.optional(plainNames(governanceVotersMax)),
})
const commandData = object({ name: filledText(200), input: v.nullish(record, () => ({})) })

interface Context {
  readonly settings: GovernanceSettings
  readonly config: GovernanceConfig
  readonly key: ClusterKey
  readonly nowMs: number
}

export interface CommandData {
  readonly name: string
  readonly input: object
}

export async function createTerms(
  proposal: unknown,
  { settings, config, key, nowMs }: Context,
): Promise<Terms> {
  const given = read('proposal', newProposal, proposal)
  const { id, kind, title, text, proposer, electorate: names } = given
  const subject: Subject = {
    id,
    kind,
    title,
    text,
    data: await readData(given.data, kind, settings),
    proposer,
    rule: given.rule ?? config.rule,
    quorumPercent: given.quorumPercent ?? config.quorumPercent,
    createdMs: nowMs,
    deadlineMs: nowMs + (given.durationMs ?? config.durationMs),
  }
  if (isExecuted(kind)) checkNotWeakened(subject, names, config)
  const voters = names?.map((name) => findNamed('voter', settings.voters, name)) ?? settings.voters
  const electorate = voters.map((voter) => withKey(voter, key))
  const contracts = settings.contracts.filter(({ kinds }) => wildcardMatcher(kinds)(kind))
  return { version: 1, cluster: key.id, subject, electorate, contracts }
}

export function parseCommandData(data: unknown): CommandData {
  return read('proposal', commandData, data)
}

function withKey(voter: Voter, key: ClusterKey): EligibleVoter {
  const publicKey = voter.publicKey ?? hostedKey(key, voter.name).publicKey
  return { ...voter, publicKey, hasOwnKey: voter.publicKey !== undefined }
}

/** Otherwise one voter could gain an administrator's rights by proposing a vote that only they take part in. */
function checkNotWeakened(
  { kind, rule, quorumPercent }: Subject,
  electorate: readonly string[] | undefined,
  config: GovernanceConfig,
): void {
  if (electorate !== undefined)
    throw invalid('proposal', `all voters decide on "${kind}", so it takes no electorate`)
  if (rule !== config.rule && rule !== 'two-thirds')
    throw invalid('proposal', `"${kind}" needs at least the ${config.rule} rule`)
  if (quorumPercent < config.quorumPercent)
    throw invalid('proposal', `"${kind}" needs a quorum of at least ${config.quorumPercent}%`)
}

async function readData(data: unknown, kind: string, settings: GovernanceSettings): Promise<unknown> {
  checkStorable(data, 0)
  if (Buffer.byteLength(JSON.stringify(data)) > proposalDataBytesMax)
    throw invalid('proposal', `"data" has more than ${proposalDataBytesMax} bytes`)
  if (kind === 'command') return parseCommandData(data)
  if (!isChangeKind(kind)) return data
  const change = await parseChange(kind, data)
  applyChange(settings, change)
  return change.data
}

/** The data must come back from the journal unchanged, or its digest would differ. */
function checkStorable(value: unknown, depth: number): void {
  if (typeof value === 'string' && !value.isWellFormed())
    throw invalid('proposal', '"data" has malformed Unicode')
  if (typeof value !== 'object' || value === null) return
  if (depth >= proposalDataDepthMax)
    throw invalid('proposal', `"data" is nested more than ${proposalDataDepthMax} levels deep`)
  if (Object.hasOwn(value, '__proto__')) throw invalid('proposal', '"data" has the key __proto__')
  for (const item of Object.entries(value).flat()) checkStorable(item, depth + 1)
}
