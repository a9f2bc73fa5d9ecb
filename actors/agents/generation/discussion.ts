// The mode `team`: all agents read each other's answers. They analyse, plan, then draft, check and vote in bounded rounds.
import { Fault } from 'troupe'
import { applyRule, countVotes } from 'troupe/governance'
import { sampleText } from '../data/masking.ts'
import { schemaText } from '../data/schema.ts'
import { codeOf, hasCompleteCode, planFormat, planInstructions, voteFormat } from './answers.ts'
import { checkAndReport, recallExamples, resultOf } from './drafts.ts'
import { reviewers } from './roles.ts'
import type { CheckReport } from '../data/check.ts'
import type { Plan } from './answers.ts'
import type { WrittenDraft } from './drafts.ts'
import type { Generation, GenerationRequest } from './record.ts'
import type { Answer, Team } from './team.ts'

export async function generateInDiscussion(
  team: Team,
  input: GenerationRequest,
): Promise<Partial<Generation>> {
  const { request } = input
  const plan = await prepare(team, input)
  for (let round = 1; ; round++) {
    const draft = await writeDraft(team, plan, request)
    const check = await checkAndReport(team, input, plan, draft, 'all')
    const problem = check.error ?? (await vote(team, request, check))
    if (problem === undefined) return { status: 'ready', check, ...resultOf(input, plan, draft) }
    if (round === input.rounds)
      return { status: 'failed', error: `No draft was accepted by round ${round}. ${problem}` }
    await team.ask(
      'reflector',
      ['sql-expert', 'coder'],
      `The draft was not accepted. ${problem}\nWhat must change?`,
    )
  }
}

async function prepare(team: Team, input: GenerationRequest): Promise<Plan> {
  const { request, tables, image } = input
  await team.send('source', 'all', schemaText(tables, request))
  await team.send('user', 'all', request)
  for (const example of await recallExamples(team, input))
    await team.send('memory', ['planner', 'sql-expert'], example)
  const diagram = image ? ' Describe what the attached diagram adds; only you can see it.' : ''
  await team.ask(
    'schema-analyst',
    'all',
    `Name the tables, columns and joins that the request needs.${diagram}`,
    image,
  )
  const plan = await team.askFor('planner', 'all', `Plan the pipeline. ${planInstructions}`, planFormat)
  if (plan) return plan
  throw new Fault('plan-invalid', 'The model did not return a plan as JSON in two attempts', {
    hint: 'Use a stronger model, or raise the setting agents.outputTokens.',
  })
}

/** Code that was cut off can still run, for example a query without its last condition. */
const isCutOff = ({ text, isTruncated }: Answer) => isTruncated && !hasCompleteCode(text)

async function writeDraft(team: Team, { language, redact }: Plan, request: string): Promise<WrittenDraft> {
  const query = await team.ask(
    'sql-expert',
    'all',
    `Write the query for: ${request}\nReply with one sql code block.`,
  )
  const draft = { sql: codeOf(query.text), redact, isTruncated: isCutOff(query) }
  if (language === undefined || draft.isTruncated) return draft
  const code = await team.ask(
    'coder',
    'all',
    `Write transform(row) for the rows of the latest query. Reply with one ${language} code block.`,
  )
  return { ...draft, script: { language, code: codeOf(code.text) }, isTruncated: isCutOff(code) }
}

/** Returns the reason if the vote fails. Reviewers do not see each other's votes. */
export async function vote(
  team: Team,
  request: string,
  { output }: CheckReport,
): Promise<string | undefined> {
  const prompt = `The latest draft returns ${sampleText(output)}\nDoes it answer "${request}"? Begin with YES or NO, then give one reason.`
  const ballots = []
  for (const voter of reviewers) {
    // An abstention does not count towards two thirds.
    const choice = (await team.askFor(voter, ['reflector'], prompt, voteFormat)) ?? ('abstain' as const)
    ballots.push({ voter, choice, votes: 1, reason: '' })
  }
  const { status, reason } = applyRule(
    { rule: 'two-thirds', quorumPercent: 100 },
    countVotes(reviewers.length, ballots),
    true,
  )
  await team.send('vote', [], `${reason}: ${status}`)
  return status === 'passed' ? undefined : reason
}
