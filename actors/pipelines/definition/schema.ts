// The schema of a pipeline definition. It loads `effect`, so import it lazily and only on the main thread.
import * as S from 'effect/Schema'
import { piiTypes } from '../../shared/pii/detect.ts'
import { piiActions } from '../../shared/pii/redact.ts'
import type { Issue } from './pipeline.ts'

const optional = <T extends S.Top>(schema: T, description: string) =>
  S.optionalKey(schema.annotate({ description }))
const count = (minimum: number, maximum = Number.MAX_SAFE_INTEGER) =>
  S.Int.check(S.isBetween({ minimum, maximum }))

const weekMs = 7 * 86_400_000
const names = S.Array(S.String)
const scalar = S.Union([S.String, S.Finite, S.Boolean])
const bound = S.Union([S.Finite, S.String])
const endpoint = S.Record(S.String, S.Unknown)

const common = {
  description: S.optionalKey(S.String),
  timeoutMs: optional(count(1, weekMs), 'Time for one attempt of a task; default one hour'),
  retry: S.optionalKey(
    S.Struct({
      attemptsMax: optional(count(1, 100), 'Attempts including the first; default 3'),
      delayMs: optional(count(0, weekMs), 'Delay before the first retry; default 1000'),
      factor: optional(
        S.Finite.check(S.isBetween({ minimum: 1, maximum: 10 })),
        'Growth of the delay; default 2',
      ),
    }),
  ),
}

const rule = S.Struct({
  column: S.optionalKey(S.String),
  notNull: S.optionalKey(S.Boolean),
  unique: optional(S.Union([S.Boolean, names]), 'true for the column, or a list of columns'),
  min: S.optionalKey(bound),
  max: S.optionalKey(bound),
  pattern: optional(S.String, 'A regular expression for the whole value'),
  oneOf: S.optionalKey(S.NonEmptyArray(scalar)),
  sql: optional(S.String, 'A condition on the row'),
  name: optional(S.String, 'The reason given for rejected rows'),
})

const task = S.Struct({
  ...common,
  inputs: optional(names, 'Tasks whose rows this task receives'),
  after: optional(names, 'Further tasks that must succeed first'),
  read: optional(endpoint, 'A source: a path, connection or connector, and its options'),
  write: optional(endpoint, 'A sink: a path, connection or connector, and its options'),
  sql: optional(S.String, 'One DuckDB query over the inputs'),
  javascript: optional(S.String, 'Code that defines transform(row, params)'),
  python: optional(S.String, 'Code that defines transform(row, params)'),
  waitMs: optional(count(0, weekMs), 'Waits, and passes on its input if it has one'),
  redact: S.optionalKey(
    S.Struct({
      columns: optional(S.Record(S.String, S.Literals(piiActions)), 'What to do with whole columns'),
      scan: optional(names, 'Columns to search for personal data; default all others'),
      action: optional(S.Literals(piiActions), 'What to do with matches; default mask'),
      types: S.optionalKey(S.Array(S.Literals(piiTypes))),
    }),
  ),
  check: S.optionalKey(
    S.Struct({
      rules: S.optionalKey(S.Array(rule)),
      rowsMin: S.optionalKey(count(0)),
      rowsMax: S.optionalKey(count(0)),
      onFailure: S.optionalKey(S.Literals(['fail', 'reject', 'warn'])),
    }),
  ),
  drift: optional(
    S.Literals(['warn', 'fail', 'add', 'keep']),
    'What to do when the columns of a source change',
  ),
  rejectedMax: optional(count(0), 'The task fails with more rejected rows'),
  perRun: optional(S.Boolean, "The query's joins and totals are meant for one run's rows"),
  allowEmpty: optional(
    S.Boolean,
    "A sink may replace its target's rows with none, or a source may have none",
  ),
  memoryMiB: optional(count(256, 65_536), 'Memory for SQL; default 512'),
})

const pipeline = S.Struct({
  $schema: S.optionalKey(S.String),
  format: S.optionalKey(S.Literal(1)),
  name: S.String,
  title: optional(S.String.check(S.isMaxLength(200)), 'Shown instead of the name, in any script'),
  timeZone: optional(S.String, 'For SQL, exports and the schedule, such as Europe/Berlin; default UTC'),
  ...common,
  schedule: S.optionalKey(
    S.Struct({
      cron: S.String,
      timeZone: optional(S.String, "Such as Europe/Berlin; default the pipeline's"),
      catchUp: optional(S.Literals(['once', 'each', 'skip']), 'What to do about missed times; default once'),
    }),
  ),
  params: optional(S.Record(S.String, scalar), 'Parameters and their defaults'),
  connections: optional(S.Record(S.String, endpoint), 'Connections for runs without a server'),
  parallelism: optional(count(1, 64), 'Tasks that run at once; default 4'),
  tasks: S.Record(S.String, task),
})

const standard = S.toStandardSchemaV1(pipeline, {
  parseOptions: { errors: 'all', onExcessProperty: 'error' },
})

export async function schemaIssues(value: unknown): Promise<Issue[]> {
  const { issues = [] } = await standard['~standard'].validate(value)
  return issues.map(({ path = [], message }) => ({
    severity: 'error',
    path: path.map((part) => String(typeof part === 'object' ? part.key : part)).join('.'),
    message: /excess property|Unexpected key/.test(message) ? 'Unknown key' : message,
  }))
}

export function jsonSchema(): Record<string, unknown> {
  const { schema, definitions } = S.toJsonSchemaDocument(pipeline, { onExcessProperty: 'error' })
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'Troupe pipeline',
    ...schema,
    $defs: definitions,
  }
}
