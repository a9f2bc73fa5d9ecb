// Decides where an incremental source continues after an edit of its query, its task's name, or the tasks after it.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { scopeOf } from './checkpoint.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Endpoint, Params } from '../definition/pipeline.ts'
import type { Checkpoint, Checkpoints, Origin, Progress } from './checkpoint.ts'
import type { Resolved } from './endpoint.ts'

const digest = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 12)

/** `read` is the source as it is written, and `resolved` has its variables filled in. */
export function originOf(read: Endpoint, resolved: Resolved, params: Params): Origin {
  const { query, table, cursor: _, ...options } = resolved.options
  const text = typeof read['query'] === 'string' ? read['query'] : ''
  const used = Object.entries(params).filter(([name]) => text.includes(`\${params.${name}}`))
  return {
    place: scopeOf({ ...resolved, options }),
    table: query === undefined ? String(table) : undefined,
    text: digest([text, read['cursor']]),
    params: Object.fromEntries(used.map(([name, value]) => [name, digest(value)])),
  }
}

/** The scope of the progress that an earlier wording of this source made. */
export function editedScope(others: Readonly<Record<string, Progress>>, now: Origin): string | undefined {
  return Object.keys(others).findLast((scope) => {
    const before = others[scope]?.origin
    return (
      before?.place === now.place &&
      (isRequalified(before.table, now.table) ||
        (before.text !== now.text && (before.table ?? now.table) === (now.table ?? before.table))) &&
      Object.entries(before.params).every(([name, value]) => (now.params[name] ?? value) === value)
    )
  })
}

/** One of the names is the other with a schema, so both may mean the same table. */
function isRequalified(a = '', b = ''): boolean {
  return a.endsWith(`.${b}`) || b.endsWith(`.${a}`)
}

/** The checkpoint that the task had under its former name, if any. Throws `source-edited`. */
export function afterRename(
  former: Checkpoints,
  { connector }: Resolved,
  scope: string,
  allowsRepeats: boolean,
): Checkpoint | undefined {
  const [name, checkpoint] =
    Object.entries(former).findLast(
      ([, each]) => each?.scope === scope || each?.others?.[scope] !== undefined,
    ) ?? []
  if (checkpoint === undefined) return undefined
  if (connector.isIncremental !== true) return { ...checkpoint, replaces: name }
  // Its slot, group or session is named after the task.
  if (allowsRepeats) return undefined
  throw new Fault(
    'source-edited',
    `The task "${name}" has read this source, and under another name it would repeat rows in a sink that appends`,
    {
      hint: 'Give the task its former name. To load everything again, empty the target and run "pipeline reset".',
    },
  )
}

/** Whether to read the source from its start, so that a new or changed target gets the earlier rows. Throws `source-edited`. */
export function restartsForTargets(
  change: 'added' | 'transformed',
  { onEdit, cursor }: Resolved['options'],
  { allowsRepeats, workspace }: { allowsRepeats: boolean; workspace: Workspace },
): boolean {
  const what = change === 'added' ? 'A sink has a new target' : 'A task before a sink has changed'
  if (cursor !== undefined && (onEdit === 'restart' || (onEdit === undefined && allowsRepeats))) {
    workspace.warn(`${what}, so the source is read from its start`)
    return true
  }
  if (cursor !== undefined && onEdit === undefined && change === 'added')
    throw new Fault(
      'source-edited',
      `${what}, which lacks the earlier rows, and reading them again would repeat rows in a sink that appends`,
      {
        hint: 'Set "onEdit: continue" on the source to write only new rows, or "onEdit: restart" to read everything again.',
      },
    )
  const caution = allowsRepeats
    ? ''
    : '. Empty the target before a reset, or a sink that appends repeats its rows'
  workspace.warn(
    `${what}, which applies only to new rows; "pipeline reset" reads the earlier ones again${caution}`,
  )
  return false
}

/** Returns the progress to continue from, or undefined to start again. Throws `source-edited`. */
export function afterEdit(
  before: Progress | undefined,
  { onEdit, cursor }: Resolved['options'],
  allowsRepeats: boolean,
): Progress | undefined {
  if (onEdit === 'restart' || (onEdit === undefined && allowsRepeats)) return undefined
  const canContinue = (before?.cursor?.column.name ?? cursor) === cursor
  if (onEdit === 'continue' && canContinue) return before
  throw new Fault(
    'source-edited',
    `The ${canContinue ? 'query or table' : 'cursor column'} has changed, and reading from the start would repeat rows in a sink that appends`,
    {
      hint: `${canContinue ? 'Set "onEdit: continue" on the source to go on from its cursor. ' : ''}To load everything again, empty the target and run "pipeline reset", or set "onEdit: restart".`,
    },
  )
}
