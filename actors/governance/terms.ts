// Validates a new proposal and freezes its electorate, rule and contracts.
import { applyChange, findNamed, isChangeKind, isExecuted, parseChange } from './changes.ts'
import { percentBounds, periodBounds } from './config.ts'
import { Input } from './voting/input.ts'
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
const keys = [
  'id',
  'kind',
  'title',
  'text',
  'data',
  'proposer',
  'rule',
  'quorumPercent',
  'durationMs',
  'electorate',
]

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
  const input = new Input('proposal', proposal, keys)
  const kind = input.name('kind', 'decision')
  const subject: Subject = {
    id: input.name('id'),
    kind,
    title: input.text('title', proposalTitleLengthMax),
    text: input.text('text', proposalTextLengthMax, ''),
    data: await readData(input, kind, settings),
    proposer: input.name('proposer', 'system'),
    rule: input.choice('rule', rules, config.rule),
    quorumPercent: input.integer('quorumPercent', percentBounds, config.quorumPercent),
    createdMs: nowMs,
    deadlineMs: nowMs + input.integer('durationMs', periodBounds, config.durationMs),
  }
  if (isExecuted(kind)) checkNotWeakened(input, subject, config)
  const voters = input.has('electorate')
    ? input.names('electorate', governanceVotersMax).map((name) => findNamed('voter', settings.voters, name))
    : settings.voters
  const electorate = voters.map((voter) => withKey(voter, key))
  const contracts = settings.contracts.filter(({ kinds }) => wildcardMatcher(kinds)(kind))
  return { version: 1, cluster: key.id, subject, electorate, contracts }
}

export function parseCommandData(data: unknown): CommandData {
  const fields = new Input('proposal', data, ['name', 'input'])
  const input = fields.values['input'] ?? {}
  if (typeof input !== 'object' || Array.isArray(input)) throw fields.invalid('"input" must be an object')
  return { name: fields.text('name', 200), input }
}

function withKey(voter: Voter, key: ClusterKey): EligibleVoter {
  const publicKey = voter.publicKey ?? hostedKey(key, voter.name).publicKey
  return { ...voter, publicKey, hasOwnKey: voter.publicKey !== undefined }
}

/** Otherwise one voter could gain an administrator's rights by proposing a vote that only they take part in. */
function checkNotWeakened(
  input: Input,
  { kind, rule, quorumPercent }: Subject,
  config: GovernanceConfig,
): void {
  if (input.has('electorate'))
    throw input.invalid(`all voters decide on "${kind}", so it takes no electorate`)
  if (rule !== config.rule && rule !== 'two-thirds')
    throw input.invalid(`"${kind}" needs at least the ${config.rule} rule`)
  if (quorumPercent < config.quorumPercent)
    throw input.invalid(`"${kind}" needs a quorum of at least ${config.quorumPercent}%`)
}

async function readData(input: Input, kind: string, settings: GovernanceSettings): Promise<unknown> {
  const data = input.values['data'] ?? null
  checkStorable(input, data, 0)
  if (Buffer.byteLength(JSON.stringify(data)) > proposalDataBytesMax)
    throw input.invalid(`"data" has more than ${proposalDataBytesMax} bytes`)
  if (kind === 'command') return parseCommandData(data)
  if (!isChangeKind(kind)) return data
  const change = await parseChange(kind, data)
  applyChange(settings, change)
  return change.data
}

/** The data must come back from the journal unchanged, or its digest would differ. */
function checkStorable(input: Input, value: unknown, depth: number): void {
  if (typeof value === 'string' && !value.isWellFormed()) throw input.invalid('"data" has malformed Unicode')
  if (typeof value !== 'object' || value === null) return
  if (depth >= proposalDataDepthMax)
    throw input.invalid(`"data" is nested more than ${proposalDataDepthMax} levels deep`)
  if (Object.hasOwn(value, '__proto__')) throw input.invalid('"data" has the key __proto__')
  for (const item of Object.entries(value).flat()) checkStorable(input, item, depth + 1)
}
