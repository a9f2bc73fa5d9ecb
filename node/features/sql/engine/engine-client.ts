// Calls a node's SQL engine, and turns its problems into faults.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { sqlMemoryVariable } from '../sql-limits.ts'
import type { EngineCalls, EngineLink, EngineProblem } from './protocol.ts'

const changesTables = new Set<keyof EngineCalls>(['define', 'apply', 'rewrite'])

export class EngineClient {
  /** The tables are gone, or cannot be trusted. */
  hasEnded = false
  readonly #link: EngineLink

  constructor(link: EngineLink) {
    this.#link = link
  }

  get hasRealTime(): boolean {
    return this.#link.hasRealTime
  }

  /** The request is sent in this turn. @throws {Fault} `query-invalid` `query-too-large` `query-timeout` `library-missing` */
  async call<M extends keyof EngineCalls>(
    method: M,
    input: EngineCalls[M]['input'],
  ): Promise<EngineCalls[M]['answer']> {
    const response = await this.#link.send(method, input)
    if ('answer' in response) return response.answer as EngineCalls[M]['answer']
    const { problem, message, hint } = response
    if (problem === 'ended' || problem === 'missing' || changesTables.has(method)) this.close()
    throw faultOf(problem, message, hint)
  }

  close(): void {
    if (!this.hasEnded) this.#link.close()
    this.hasEnded = true
  }
}

export function sqlInvalid(
  problem: string,
  hint = 'The SQL page and "troupe sql" list the tables and their columns.',
): Fault {
  return new Fault('query-invalid', `Cannot run SQL: ${problem}`, { hint })
}

export function sqlBusy(problem: string): Fault {
  return new Fault('query-timeout', `Cannot run SQL: ${problem}`, {
    hint: 'Retry. If it happens often, narrow the slow statements.',
  })
}

function faultOf(problem: EngineProblem, message: string, hint: string | undefined): Fault {
  const text = message
    .split('\n')
    .filter((line) => line.trim() !== '' && !/^LINE \d|^\s*\^/.test(line))
    .slice(0, 3)
    .map((line) => escapeText(line, 300))
    .join(' ')
  const memoryHint = `Narrow the statement, leave out large fields with "columns", or raise ${sqlMemoryVariable}.`
  switch (problem) {
    case 'invalid':
      return sqlInvalid(text, hint)
    case 'too-large':
      return new Fault('query-too-large', `Cannot run SQL: ${text}`, {
        hint: 'Add a limit, or select fewer columns.',
      })
    case 'timeout':
      return new Fault('query-timeout', `Cannot run SQL: ${text}`, { hint: 'Narrow the statement.' })
    case 'busy':
      return sqlBusy(text)
    case 'memory':
      return new Fault('query-too-large', 'Cannot run SQL: its engine is out of memory', { hint: memoryHint })
    case 'missing':
      return new Fault('library-missing', `Cannot run SQL without DuckDB: ${text}`, {
        hint: 'Run: npm install @duckdb/node-api@latest',
      })
    case 'ended':
      return new Fault(
        /MiB/.test(text) ? 'query-too-large' : 'query-timeout',
        `Cannot run SQL: its engine has stopped, because ${text}`,
        {
          hint: `It starts again by itself. ${/MiB/.test(text) ? memoryHint : 'Retry.'}`,
        },
      )
  }
}
