// Substitutes `${params.NAME}`, `${run.…}` and `${env.NAME}` in options and SQL.
import { Fault } from 'troupe'
import { quoteText } from '../data/columns.ts'
import { isRecord } from '../data/json.ts'
import type { Params, Pipeline } from './pipeline.ts'

const placeholder = /\$\{((?:params|run|env)\.[\w-]+)\}/g
// Quoted text and comments are matched whole, so that a placeholder inside them is recognized.
const sqlToken =
  /\b[eE]'(?:[^'\\]|\\.|'')*'|'(?:[^']|'')*'|"[^"]*"|`[^`]*`|(\$\w*\$).*?\1|--[^\n]*|\/\*.*?\*\/|\$\{[^}]*\}/gs

/** By full name, such as `run.date`. `logicalMs` is the scheduled time of the run, or its start. */
export function variablesOf(pipeline: Pipeline, params: Params, run: number, logicalMs: number): Params {
  const timeZone = pipeline.schedule?.timeZone ?? pipeline.timeZone
  const time = new Date(logicalMs).toISOString()
  return {
    ...prefixed('params', params),
    'run.id': run,
    'run.time': time,
    'run.date':
      timeZone === undefined ? time.slice(0, 10) : new Date(logicalMs).toLocaleDateString('sv', { timeZone }),
  }
}

export function prefixed(prefix: string, values: Partial<Params>): Params {
  return Object.fromEntries(Object.entries(values).map(([name, value = '']) => [`${prefix}.${name}`, value]))
}

/** Adds the defaults. Throws `params-invalid`. */
export function resolveParams({ params = {} }: Pipeline, given: unknown = {}): Params {
  const isValid = ([name, value]: [string, unknown]): boolean =>
    Object.hasOwn(params, name) && typeof value === typeof params[name] && String(value).length <= 4096
  if (isRecord(given) && Object.entries(given).every(isValid)) return { ...params, ...(given as Params) }
  const known = Object.entries(params).map(([name, value]) => `${name} (${typeof value})`)
  throw new Fault(
    'params-invalid',
    `The parameters do not match those of the pipeline: ${known.join(', ') || 'none'}`,
    {
      hint: 'Pass an object with declared names and values of the same type, of up to 4096 characters.',
    },
  )
}

function lookUp(variables: Params, name: string): Params[string] {
  const value = Object.hasOwn(variables, name) ? variables[name] : undefined
  if (value !== undefined) return value
  throw new Fault('variable-invalid', `\${${name}} has no value`, {
    hint: name.startsWith('env.')
      ? 'Set the environment variable. On a server, use a connection instead.'
      : 'Declare it under params, or use run.id, run.date or run.time.',
  })
}

export function substitute(value: unknown, variables: Params): unknown {
  if (typeof value === 'string')
    return value.replaceAll(placeholder, (_, name: string) => String(lookUp(variables, name)))
  if (Array.isArray(value)) return value.map((item) => substitute(item, variables))
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, substitute(item, variables)]))
}

/** A value becomes a literal, and so cannot change the statement. */
export function substituteSql(sql: string, variables: Params): string {
  return sql.replaceAll(sqlToken, (token) => {
    if (token.search(placeholder) < 0 || /^[-/]/.test(token)) return token
    const name = /^'?\$\{([^}]*)\}'?$/.exec(token)?.[1]
    const value = name === undefined ? undefined : lookUp(variables, name)
    // Dialects disagree about backslashes.
    if (value === undefined || /[\\\0]/.test(String(value))) {
      throw new Fault(
        'variable-invalid',
        `Cannot substitute ${token}: it is inside quoted text, or has a backslash`,
        {
          hint: 'Write the variable on its own, and join it to other text with ||.',
        },
      )
    }
    return typeof value === 'string' || token.startsWith("'") ? quoteText(String(value)) : `(${value})`
  })
}
