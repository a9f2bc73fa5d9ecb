// The way to a pipeline of one query, which suits a small model: select tables, write SQL, run it, and repair it from the real error.
// A model is given only the user's input and checked facts, so that one agent cannot copy another's invention.
import { sampleText } from '../data/masking.ts'
import { isSchemaWhole, schemaText } from '../data/schema.ts'
import {
  codeOf,
  hasCompleteCode,
  objectionsOf,
  planFormat,
  queryFormat,
  reviewFormat,
  tablesFormat,
} from './answers.ts'
import { checkAndReport, recallExamples, resultOf } from './drafts.ts'
import type { CheckReport } from '../data/check.ts'
import type { Plan } from './answers.ts'
import type { WrittenDraft } from './drafts.ts'
import type { Generation, GenerationRequest } from './record.ts'
import type { Team } from './team.ts'

/** Characters of the schema in a prompt. They fit the context of a small model. */
const schemaLength = 8_000
/** A weak planner adds code or redaction that nobody asked for, so it is asked only if the request may want them. */
const mayWantMoreThanSql =
  /python|\bjs\b|script|function|\bcode\b|mask|redact|an?onym|pseudonym|obfusc|scrub|\bhid(e|den|ing)\b|\bpii\b|personal|priva|sensitive|confidential|gdpr|питон|скрипт|функци|\sкод|маск|обезлич|аноним|скр[ыо]|спря[тч]|персональн|личн|конфиденц/i

export async function generateInLoop(team: Team, input: GenerationRequest): Promise<Partial<Generation>> {
  const { request, tables, image } = input
  const search = await searchText(team, input)
  let schema = schemaText(tables, search, schemaLength)
  await team.send('source', [], schema)
  await team.send('user', [], request)
  const facts = await recallExamples(team, input)
  for (const example of facts) await team.send('memory', [], example)
  if (image) {
    const { text } = await team.askAlone('schema-analyst', {
      preamble: schema,
      image,
      prompt: `Describe what this diagram adds to the request: ${request}`,
    })
    facts.push(`The user's diagram, as a model read it:\n${text}`)
  }
  const plan = await planOf(team, request, schema)
  if (plan === undefined)
    return { status: 'failed', error: 'The model did not return a plan as JSON. Use a stronger model.' }
  let task = [`Request: ${request}`]
  let isStuck = false
  let lastError: string | undefined
  let { name } = plan
  for (let round = 1; ; round++) {
    const { name: suggested, ...draft } = await writeDraft(
      team,
      plan,
      schema,
      [...facts, ...task].join('\n\n'),
      isStuck,
    )
    name = plan.name ?? suggested ?? name
    const check = await checkAndReport(team, input, { ...plan, name }, draft, [])
    if (check.error === undefined) {
      const warnings = [...check.warnings, ...(await review(team, schema, request, draft, check))]
      const result = resultOf(input, { ...plan, name }, draft)
      return { status: 'ready', check: { ...check, warnings }, ...result }
    }
    const failure = `This draft failed:\n${sourceOf(draft)}\nError: ${check.error}`
    if (round === input.rounds) {
      const prompt = `Request: ${request}\n\n${failure}\n\nTell the user in two sentences what to change in the request.`
      await team.askAlone('reflector', { preamble: schema, prompt })
      return { status: 'failed', error: `No draft was accepted by round ${round}. ${check.error}` }
    }
    // A weak model copies the draft that it should repair, and at temperature 0 it would do so in every round.
    isStuck = !isStuck && check.error === lastError
    lastError = check.error
    task = isStuck
      ? [`An earlier draft failed. Error: ${check.error}`, `Request: ${request}`]
      : [`Request: ${request}`, failure]
    // The draft may use a table that was only named.
    schema = schemaText(tables, `${search} ${draft.sql}`, schemaLength)
  }
}

/** The analyst helps a search by words with other languages and synonyms. Only tables that exist are kept. */
async function searchText(team: Team, { request, tables }: GenerationRequest): Promise<string> {
  if (isSchemaWhole(tables, schemaLength)) return request
  const { text } = await team.askAlone('schema-analyst', {
    preamble: schemaText(tables, request, schemaLength),
    prompt: `Request: ${request}\n\n${tablesFormat.instruction}`,
    schema: tablesFormat.schema,
  })
  const named = tablesFormat.read(text) ?? []
  return [request, ...named.filter((name) => tables.some((table) => table.name === name))].join(' ')
}

async function planOf(team: Team, request: string, preamble: string): Promise<Plan | undefined> {
  if (!mayWantMoreThanSql.test(request)) return { name: undefined, language: undefined, redact: false }
  const prompt = `Request: ${request}\n\n${planFormat.instruction}`
  return planFormat.read(
    (await team.askAlone('planner', { preamble, prompt, schema: planFormat.schema })).text,
  )
}

const sourceOf = ({ sql, script }: WrittenDraft) => (script ? `${sql}\n\n${script.code}` : sql)

async function writeDraft(
  team: Team,
  { language, redact }: Plan,
  preamble: string,
  task: string,
  isFresh: boolean,
): Promise<WrittenDraft & Pick<Plan, 'name'>> {
  const later = [
    language && `A ${language} function will process its rows.`,
    redact && 'Personal data is masked afterwards.',
  ]
  // Without structured output, the model can use its tools, and need not escape the quotes of its SQL.
  const instruction = isFresh
    ? 'Write a new DuckDB query. Reply with one sql code block.'
    : queryFormat.instruction
  const prompt = [task, instruction, ...later].filter(Boolean).join('\n\n')
  const answer = await team.askAlone('sql-expert', {
    preamble,
    prompt,
    ...(!isFresh && { schema: queryFormat.schema }),
  })
  const query = queryFormat.read(answer.text)
  const isTruncated = answer.isTruncated && query === undefined && !hasCompleteCode(answer.text)
  const draft = { sql: query?.sql ?? codeOf(answer.text), name: query?.name, redact, isTruncated }
  if (language === undefined || isTruncated) return draft
  const code = await team.askAlone('coder', {
    preamble,
    prompt: `${task}\n\nWrite transform(row) for the rows of this query:\n${draft.sql}\nReply with one ${language} code block.`,
  })
  return {
    ...draft,
    script: { language, code: codeOf(code.text) },
    isTruncated: code.isTruncated && !hasCompleteCode(code.text),
  }
}

/** An objection is an opinion, so it goes to the user, who approves the pipeline, and not to the other agents. */
async function review(
  team: Team,
  preamble: string,
  request: string,
  draft: WrittenDraft,
  { output }: CheckReport,
): Promise<string[]> {
  const prompt = `Request: ${request}\n\n${sourceOf(draft)}\nreturns ${sampleText(output)}\n\n${reviewFormat.instruction}`
  const { text } = await team.askAlone('qa-validator', { preamble, prompt, schema: reviewFormat.schema })
  return objectionsOf(text)
}
