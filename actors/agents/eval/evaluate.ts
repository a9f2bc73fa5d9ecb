// Compares the rows of generated pipelines, and of a single prompt's query, with reference rows from SQLite.
import { DatabaseSync } from 'node:sqlite'
import { Fault } from 'troupe'
import { describeSource, querySource } from 'troupe/pipelines'
import { schemaText } from '../data/schema.ts'
import { codeOf } from '../generation/answers.ts'
import { evalTasks } from './tasks.ts'
import type { ChatResult } from 'troupe/gateway'
import type { Row } from 'troupe/pipelines'
import type { Context, Generations } from '../service/generations.ts'

export interface Score {
  readonly task: string
  readonly agents: string
  readonly singlePrompt: string
}

function canonicalValue(value: unknown): string {
  return /^-?\d+(\.\d+)?$/.test(String(value)) ? Number(value).toFixed(2) : JSON.stringify(value)
}

function canonical(rows: readonly Row[]): string {
  return rows
    .map((row) => Object.values(row).map(canonicalValue).toSorted().join())
    .toSorted()
    .join('\n')
}

/** Ignores column names and the order of rows and columns, and rounds numbers to two decimals. */
export function judge(
  rows: readonly Row[] | undefined,
  expected: readonly Row[],
): 'correct' | 'wrong' | 'failed' {
  if (rows === undefined) return 'failed'
  return canonical(rows) === canonical(expected) ? 'correct' : 'wrong'
}

export function referenceRows(file: string, count: number): { request: string; expected: Row[] }[] {
  try {
    using database = new DatabaseSync(file, { readOnly: true })
    return evalTasks.slice(0, count).map(([request, sql]) => {
      const statement = database.prepare(sql)
      // Two columns can have the same name.
      statement.setReturnArrays(true)
      return { request, expected: statement.all() }
    })
  } catch (cause) {
    throw new Fault('evaluation-invalid', `Cannot run the reference queries: ${String(cause)}`, {
      hint: 'Pass the SQLite edition of the Chinook database.',
      cause,
    })
  }
}

export async function* evaluate(
  { app, signal }: Context,
  generations: Generations,
  path: string,
  count: number,
): AsyncGenerator<Score> {
  const options = { environment: generations.environment, signal }
  const tasks = referenceRows(options.environment.resolvePath(path), count)
  const schema = schemaText(await describeSource({ path }, options))
  // The two methods do not alternate, so that a local server can keep the schema in its prefix cache.
  const singles: Score['singlePrompt'][] = []
  for (const { request, expected } of tasks) {
    const prompt = `${schema}\n\nWrite one DuckDB SELECT that returns only the requested columns for: ${request}\nReply with one sql code block.`
    const { message } = (await app.call(
      'gateway chat',
      { model: app.config.model, prompt, fresh: true, temperature: 0, tokens: app.config.outputTokens },
      { signal },
    )) as ChatResult
    const single = await querySource(
      { path },
      codeOf(typeof message.content === 'string' ? message.content : ''),
      options,
    ).catch(() => undefined)
    singles.push(judge(single?.rows, expected))
  }
  const scores: Score[] = []
  for (const [index, { request, expected }] of tasks.entries()) {
    let rows: Row[] | undefined
    for await (const { check } of generations.follow(await generations.start({ request, source: path })))
      rows = check?.output?.rows
    const score = {
      task: request,
      agents: judge(rows, expected),
      singlePrompt: singles[index] as string,
    }
    scores.push(score)
    yield score
  }
  const total = (key: keyof Score) => `${scores.filter((score) => score[key] === 'correct').length}/${count}`
  yield { task: 'Total', agents: total('agents'), singlePrompt: total('singlePrompt') }
}
