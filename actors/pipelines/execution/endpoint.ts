// Resolves a source or sink to its connector and validated options, and keeps credentials out of its errors.
import { Fault } from 'troupe'
import { getConnector, sourceOptions } from '../connectors/catalog.ts'
import { isRecord } from '../data/json.ts'
import { messageOf } from '../data/libraries.ts'
import { declarableType } from '../data/typing.ts'
import { substitute, substituteSql } from '../definition/variables.ts'
import { formatOfPath } from '../formats/formats.ts'
import { failureHint } from './failure-hint.ts'
import type { Connector, Driver, OptionSpec } from '../connectors/connector.ts'
import type { Endpoint, Params, Pipeline } from '../definition/pipeline.ts'
import type { Environment } from './environment.ts'

export type Options = Readonly<Record<string, unknown>>
type Use = 'connection' | 'read' | 'write'

export interface EndpointScope {
  readonly environment: Environment
  readonly connections?: Pipeline['connections']
  readonly variables?: Params
}

export interface Resolved {
  readonly connector: Connector
  readonly options: Options
}

const isText = (value: unknown): boolean => typeof value === 'string' && value !== '' && !value.includes('\0')
const optionTypes: Readonly<Record<OptionSpec['type'], readonly [string, (value: unknown) => boolean]>> = {
  text: ['text', isText],
  path: ['a path', isText],
  sql: ['text', isText],
  count: ['a whole number', (value) => Number.isSafeInteger(value) && Number(value) >= 0],
  boolean: ['true or false', (value) => typeof value === 'boolean'],
  list: ['a list such as [a, b]', (value) => Array.isArray(value) && value.length > 0 && value.every(isText)],
  map: [
    'a map of values',
    (value) => isRecord(value) && Object.values(value).every((each) => typeof each !== 'object'),
  ],
}

/** Rejects with `option-invalid`, `connection-unknown`, `connector-unknown` or `path-denied`. */
export async function resolveEndpoint(endpoint: Endpoint, use: Use, scope: EndpointScope): Promise<Resolved> {
  const { environment } = scope
  if (!isRecord(endpoint)) throw optionInvalid('A source or sink must be an object', 'Write {path: FILE}.')
  const { connection, connector: named, ...own } = endpoint
  const { connector: saved, ...shared } =
    connection === undefined ? {} : await environment.connection(connection, scope.connections)
  const connector = getConnector(named ?? saved ?? connectorOfPath(own['path'] ?? shared['path']))
  // A PostgreSQL connection also serves `postgres-cdc`.
  if (saved !== undefined && saved.split('-')[0] !== connector.name.split('-')[0]) {
    throw optionInvalid(
      `The connection "${connection}" is for ${saved}, not ${connector.name}`,
      'Remove connector.',
    )
  }
  if (environment.isConfined && connection === undefined && connector.isLocal !== true) {
    throw optionInvalid(
      `On a server, ${connector.name} needs a named connection`,
      'Add one with "connector save".',
    )
  }
  const variables = { ...environment.variables, ...scope.variables }
  const options = new Map(Object.entries(shared))
  for (const [name, value] of Object.entries(own)) {
    const spec = connector.options[name]
    if (connection !== undefined && spec?.scope === 'connection') {
      throw optionInvalid(`"${name}" is part of the connection "${connection}"`, 'Remove it from the task.')
    }
    options.set(
      name,
      spec?.type === 'sql' ? substituteSql(String(value), variables) : substitute(value, variables),
    )
  }
  for (const [name, value] of Object.entries(impliedOptions(connector, Object.fromEntries(options))))
    options.set(name, value)
  checkOptions(connector, Object.fromEntries(options), use)
  for (const [name, value] of options) {
    if (connector.options[name]?.type === 'path') options.set(name, environment.resolvePath(String(value)))
  }
  return { connector, options: Object.fromEntries(options) }
}

/** The format of a file at a URL, if only its extension names it. */
export function impliedOptions({ name }: Connector, { format, url, path }: Options): Options {
  if (name !== 'http-file' || format !== undefined) return {}
  const [file = ''] = (typeof path === 'string' ? path : (URL.parse(String(url))?.pathname ?? '')).split('?')
  const implied = formatOfPath(file)
  return implied === undefined ? {} : { format: implied }
}

export function connectorOfPath(path: unknown): string {
  const text = typeof path === 'string' ? path : ''
  if (/\.(duckdb|ddb)$/i.test(text)) return 'duckdb'
  const name = /\.(sqlite3?|db)$/i.test(text) ? 'sqlite' : formatOfPath(text)
  if (name !== undefined) return name
  throw optionInvalid(
    text === ''
      ? 'A path, connection or connector is required'
      : `The extension of "${text}" names no supported format`,
    'Set connector, or use a .csv, .json, .jsonl, .parquet, .xlsx, .duckdb or .sqlite file.',
  )
}

export function checkOptions(connector: Connector, options: Options, use: Use): void {
  const all = Object.entries({ ...connector.options, ...sourceOptions })
  const specs = new Map(
    all.filter(([, { scope }]) => scope === 'connection' || (use !== 'connection' && (scope ?? use) === use)),
  )
  const [problem] =
    use !== 'connection' && connector.guarantees[use] === undefined
      ? [`cannot ${use}`]
      : problems(specs, options)
  if (problem === undefined) return
  throw optionInvalid(
    `The ${connector.name} connector ${problem}`,
    `Its options here are ${[...specs.keys()].join(', ')}.`,
  )
}

function* problems(specs: ReadonlyMap<string, OptionSpec>, options: Options): Generator<string> {
  const has = (name: string): boolean => options[name] !== undefined
  for (const name of Object.keys(options)) if (has(name) && !specs.has(name)) yield `has no option "${name}"`
  for (const [name, { type, choices, isRequired, values }] of specs) {
    if (!has(name) && isRequired !== true) continue
    const given = options[name]
    if (
      isRecord(given) &&
      (values === 'json' ||
        (values === 'lists' &&
          Object.values(given)
            .flat()
            .every((each) => typeof each !== 'object')))
    )
      continue
    const [expected, isValid] = optionTypes[type]
    if (choices?.includes(options[name] as string) === false)
      yield `needs "${name}" to be one of: ${choices.join(' ')}`
    else if (!isValid(options[name])) yield `needs "${name}" to be ${expected}`
    else if (['url', 'endpoint', 'oauthUrl'].includes(name) && !URL.canParse(String(options[name])))
      yield `needs "${name}" to be a URL`
  }
  if (specs.has('table') && has('table') === has('query')) yield 'needs either "table" or, to read, "query"'
  for (const name of ['cursorLookBack', 'cursorKey', 'cursorCheck', 'onEdit'])
    if (has(name) && !has('cursor')) yield `needs "cursor" for "${name}"`
  if (has('cursorFilter') && specs.has('cursorParam')) {
    if (!has('cursor') || !has('cursorParam')) yield 'needs "cursor" and "cursorParam" for "cursorFilter"'
    if (!/\{cursor(:ms)?\}/.test(String(options['cursorFilter'])))
      yield 'needs {cursor} or {cursor:ms} in "cursorFilter"'
  }
  if (options['series'] === true && options['onlyNew'] === true)
    yield 'reads all files of a "series" in each run, so it cannot have "onlyNew"'
  if (options['mode'] === 'upsert' && !has('key')) yield 'needs "key" to upsert'
  if (has('parent') && has('table') && /^(append|replace)$/.test(String(options['mode'])))
    yield 'uses "parent" only to upsert'
  if (has('version') && has('table') && /^(append|replace)$/.test(String(options['mode'])))
    yield 'uses "version" only to upsert'
  for (const type of Object.values(options['types'] ?? {}).map(String)) {
    if (!declarableType.test(type))
      yield `has no type "${type}": use one such as VARCHAR, BIGINT, DECIMAL(18,2) or DATE`
  }
}

export function isIncremental({ connector, options }: Resolved): boolean {
  return connector.isIncremental === true || options['cursor'] !== undefined || options['onlyNew'] === true
}

/** Runs an operation of the driver. A library's error becomes `connector-failed`. */
export async function withDriver<T>(
  { connector, options }: Resolved,
  signal: AbortSignal,
  operation: (driver: Driver<Options>, options: Options) => Promise<T> | undefined,
): Promise<T | undefined> {
  try {
    return await operation(await connector.load(), options)
  } catch (error) {
    signal.throwIfAborted()
    if (Fault.is(error)) throw error
    const secrets = Object.entries(options)
      .filter(([name]) => connector.options[name]?.isSecret === true)
      .flatMap(([, value]) => (isRecord(value) ? Object.values(value) : [value]).map(String))
    const message = secrets.reduce(
      (text, secret) => text.replaceAll(secret, '***'),
      hidePassword(messageOf(error)),
    )
    throw new Fault('connector-failed', `${connector.title}: ${message.slice(0, 1000)}`, {
      hint: failureHint(connector, error),
    })
  }
}

/** Hides passwords and keys in the URLs of a text. */
export function hidePassword(text: string): string {
  return text
    .replaceAll(/(:\/\/[^\s:/@]*:)[^\s/]+(?=@)/g, '$1***')
    .replaceAll(/([?&][\w-]*(?:password|token|key|secret)=)[^\s&]+/gi, '$1***')
}

function optionInvalid(message: string, hint: string): Fault {
  return new Fault('option-invalid', message, { hint })
}

/** Whether a sink overwrites what it wrote in earlier runs. `write` still has its variables. */
export function replacesEarlierRuns(
  write: Readonly<Record<string, unknown>>,
  sink: Resolved | undefined,
): boolean {
  const replaces = sink?.connector.options['mode'] !== undefined && (write['mode'] ?? 'replace') === 'replace'
  return replaces && !/\$\{run\.(id|time)\}/.test(JSON.stringify(write))
}
