// What a pipeline remembers about a task, and which part of it applies to the data that the task reads now.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import type { Shape } from '../connectors/series/shape.ts'
import type { Column } from '../data/columns.ts'
import type { NamedField } from '../data/field-names.ts'
import type { Pipeline } from '../definition/pipeline.ts'
import type { CursorState } from './cursor.ts'
import type { Resolved } from './endpoint.ts'

/** Sources, such as values of a parameter, for which one task keeps a cursor. */
const taskCursorsMax = 1000

/** What tells an edited source from another source, or from other values of its parameters. */
export interface Origin {
  readonly place: string
  readonly table: string | undefined
  readonly text: string
  readonly params: Readonly<Record<string, string>>
}

/** For each target's scope, a hash of the tasks that transform its rows. */
export type Targets = Readonly<Record<string, string>>

export interface Progress extends CursorState {
  readonly origin?: Origin | undefined
  readonly position?: unknown
  /** The sinks that have received the rows so far. */
  readonly targets?: Targets | undefined
}

interface JoinBaseline {
  readonly unmatched: readonly number[]
  readonly multiplies: boolean
  /** It has multiplied rows in an earlier run. */
  readonly mayMultiply?: boolean
}

/** What later runs compare a task's outcome with. */
export interface Baseline {
  /** A hash of the definition to which `columns` and `joins` apply. */
  readonly of?: string
  readonly columns?: readonly string[]
  /** Applies to the `scope` of the checkpoint. */
  readonly shape?: Shape | undefined
  /** Whether a source that has had rows returned none, for the first time or again. */
  readonly empty?: 'now' | 'still'
  readonly joins?: readonly (JoinBaseline | null)[]
  /** Hashes of the targets that a sink has last replaced with some rows. */
  readonly filled?: readonly string[]
}

/** What a pipeline remembers about a source after a successful run. */
export interface Checkpoint extends Progress {
  /** The columns apply only while the task reads this source. */
  readonly source: string
  readonly columns?: readonly Column[] | undefined
  /** Those of the columns that have had no value yet. Earlier releases did not record this. */
  readonly untyped?: readonly string[] | undefined
  /** The column of each field of records. Earlier releases did not record this. */
  readonly fields?: readonly NamedField[] | undefined
  /** The data to which the progress applies. Checkpoints of the first format have none, and match by `source`. */
  readonly scope?: string
  /** The progress in other data that the task has read, by scope. */
  readonly others?: Readonly<Record<string, Progress>>
  /** A hash of the warning about files that the source did not read. */
  readonly unread?: string
  readonly baseline?: Baseline | undefined
  /** The former name of the task, whose checkpoint this one replaces. */
  readonly replaces?: string | undefined
}

/** By task. */
export type Checkpoints = Readonly<Record<string, Checkpoint | undefined>>

/** What may have belonged to a task under another name. */
export function formerCheckpoints(
  all: Checkpoints,
  { tasks }: Pipeline,
  name: string,
): Checkpoints | undefined {
  if (tasks[name]?.read === undefined || all[name] !== undefined) return undefined
  return Object.fromEntries(Object.entries(all).filter(([task]) => !Object.hasOwn(tasks, task)))
}

const selectors = [
  'endpoint',
  'bucket',
  'database',
  'schema',
  'table',
  'query',
  'path',
  'search',
  'sheet',
  'records',
  'topic',
  'stream',
  'cursor',
]

export function sourceOf({ connector, options }: Resolved): string {
  return JSON.stringify([
    connector.name,
    ...['table', 'topic', 'stream', 'cursor'].map((name) => options[name]),
  ])
}

/** Identifies the selected data. Credentials and settings such as TLS can change without changing it. */
export function scopeOf({ connector, options }: Resolved): string {
  const url = URL.parse(String(options['url']))
  const search = [...(url?.searchParams ?? []), ...Object.entries(options['search'] ?? {})]
    .filter(
      ([name]) =>
        !/password|token|key|secret|signature|^(ssl|user$|uselibpq|application_|connect_)/i.test(name),
    )
    .map((pair) => pair.join('='))
    .toSorted()
  const { query } = options
  const values = {
    ...options,
    search,
    query: typeof query === 'string' ? query.trim().replaceAll(/\s*\n\s*/g, ' ') : null,
  }
  const selected = selectors.map((name) => (values as Resolved['options'])[name])
  if (connector.name === 'entities') selected.push(options['type'])
  if (connector.name === 'http' && options['body'] !== undefined) selected.push(options['body'])
  if (options['mode'] !== undefined && options['scope'] !== undefined) selected.push(options['scope'])
  return hash('sha256', JSON.stringify([connector.name, url?.host, url?.pathname, selected])).slice(0, 20)
}

/** Separates the progress in this scope from that in all others. */
export function splitProgress(
  checkpoint: Checkpoint | undefined,
  source: string,
  scope: string,
): { progress: Progress | undefined; others: Record<string, Progress> } {
  if (checkpoint === undefined) return { progress: undefined, others: {} }
  const { cursor, seen, position, origin, targets } = checkpoint
  const all: Record<string, Progress> = { ...checkpoint.others }
  const latest = checkpoint.scope ?? (checkpoint.source === source ? scope : undefined)
  if (latest !== undefined && (cursor ?? seen ?? position) !== undefined)
    all[latest] = { cursor, seen, position, origin, targets }
  const { [scope]: progress, ...others } = all
  if (Object.keys(others).length < taskCursorsMax) return { progress, others }
  throw new Fault(
    'option-invalid',
    `The task already keeps cursors for ${taskCursorsMax} different sources`,
    {
      hint: 'Use fewer different parameter values, or forget the cursors with "pipeline reset".',
    },
  )
}
