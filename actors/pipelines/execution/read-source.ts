// Reads a source from its last checkpoint, and applies the cursor and the schema-drift policy.
import { Fault } from 'troupe'
import { familyOf, quoteName, scan, withDeclarations } from '../data/columns.ts'
import { FieldHistory } from '../data/field-history.ts'
import { FieldNames } from '../data/field-names.ts'
import { hasUnknownColumns } from '../data/records.ts'
import { scopeOf, sourceOf, splitProgress } from './checkpoint.ts'
import { applyCursor, fetchCandidates } from './cursor.ts'
import { isIncremental, withDriver } from './endpoint.ts'
import { afterEdit, afterRename, editedScope, restartsForTargets } from './source-edit.ts'
import { targetChange } from './targets.ts'
import { hasOptionalFields, withKnownColumns } from './stored-schema.ts'
import { untypedNames } from '../connectors/untyped-columns.ts'
import { newName } from '../connectors/series/file-columns.ts'
import type { ConnectorContext, ReadContext, ReadResult } from '../connectors/connector.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { TaskSpec } from '../definition/pipeline.ts'
import type { Checkpoint, Checkpoints, Origin } from './checkpoint.ts'
import type { CursorOptions, Fetched } from './cursor.ts'
import type { Resolved } from './endpoint.ts'
import type { SinkNeeds } from './targets.ts'

export interface SourceRequest
  extends
    ConnectorContext,
    Partial<SinkNeeds>,
    Pick<ReadContext, 'transforms' | 'onFiles' | 'cursorField' | 'isStrict' | 'allowsEmpty' | 'shape'> {
  readonly checkpoint?: Checkpoint | undefined
  readonly formerCheckpoints?: Checkpoints | undefined
  /** Identifies the selected data. Default: by the resolved options. */
  readonly scope?: string
  readonly origin?: Origin | undefined
  readonly timeZone?: string | undefined
  readonly parents?: Table | undefined
  readonly loadId?: string | undefined
  readonly drift?: TaskSpec['drift']
  readonly limit?: number | undefined
}

export async function readSource(
  resolved: Resolved,
  request: SourceRequest,
): Promise<{ table: Table; checkpoint: Checkpoint }> {
  const { workspace, origin, targets, isUpserted = false, scope = scopeOf(resolved) } = request
  const { connector, options } = resolved
  const source = sourceOf(resolved)
  const { previous, progress, others, isEdited, replaces } = progressOf(resolved, request, scope)
  const types = options['types'] as Record<string, string> | undefined
  const { untyped: wasUntyped, scope: lastScope } = request.checkpoint ?? {}
  const known =
    hasOptionalFields(resolved) && (lastScope === scope || progress !== undefined) ? (previous ?? []) : []
  const isTyped = ({ name }: Column): boolean =>
    wasUntyped?.includes(name) === false && previous?.some((column) => column.name === name) === true
  const textColumns = known
    .filter((column) => column.type === 'VARCHAR' && isTyped(column) && column.inferred?.kind !== 'blank')
    .map(({ name }) => name)
  const { history, fieldNames } = memoryOf(resolved, request, known)
  async function read(
    part: Pick<ReadContext, 'cursor' | 'columns'>,
    limit: number | undefined,
  ): Promise<ReadResult> {
    const context = {
      ...request,
      ...part,
      typing: { types, previous, textColumns, history, fieldNames, timeZone: request.timeZone },
      position: progress?.position,
      limit,
    }
    const result = await withDriver(resolved, workspace.signal, (driver) => driver.read?.(options, context))
    if (result !== undefined) return result
    throw new Fault('option-invalid', `The ${connector.name} connector cannot read`, {
      hint: 'Use another connector.',
    })
  }
  const readPart = (part: Pick<ReadContext, 'cursor' | 'columns'>): Promise<ReadResult> =>
    read(part, request.limit).catch((error: unknown) => {
      // The rest of a file may settle what a sample leaves ambiguous.
      const isSample = request.limit !== undefined && connector.isLocal === true
      if (isSample && Fault.is(error) && error.code === 'value-ambiguous') return read(part, undefined)
      throw error
    })
  const cursorOptions = options['cursor'] === undefined ? undefined : (options as unknown as CursorOptions)
  const last = { cursor: progress?.cursor, seen: progress?.seen }
  const folder = request.limit === undefined ? `cursors/${request.taskId}/${scope}` : undefined
  const cursorContext = { ...request, folder, isEdited, isUpserted, previous: previous ?? [] }
  const fetched: Fetched = await (cursorOptions === undefined
    ? readPart({})
    : fetchCandidates(readPart, cursorOptions, last, cursorContext))
  const { table: all, position } = fetched
  const next = {
    ...progress,
    source,
    scope,
    others,
    position,
    origin,
    replaces,
    fields: fieldNames?.all,
    targets: targets ?? progress?.targets,
  }
  if (hasUnknownColumns(all)) return { table: all, checkpoint: { ...next, columns: previous } }

  // The first type of a column is no drift, and neither is a field that only an increment lacks.
  const before = previous?.map((column) =>
    wasUntyped?.includes(column.name)
      ? (all.columns.find(({ name }) => name === column.name) ?? column)
      : column,
  )
  const compared = isIncremental(resolved) ? await withKnownColumns(workspace, all, known) : all
  const accepted = await applyDrift(workspace, compared, before ?? all.columns, request.drift ?? 'warn')
  const current = withDeclarations(await withKnownColumns(workspace, accepted, known), all.columns)
  const columns = current.columns.map((column) => history?.describe(column) ?? column)
  const untyped = await untypedNames(
    workspace,
    current,
    columns.filter((column) => !isTyped(column)),
  )
  if (cursorOptions === undefined)
    return {
      table: { ...current, columns: withHidden(columns, resolved) },
      checkpoint: { ...next, columns, untyped },
    }
  const { table, state } = await applyCursor(
    { ...fetched, table: current },
    cursorOptions,
    last,
    cursorContext,
  )
  return {
    table: { ...table, columns: withHidden(columns, resolved) },
    checkpoint: { ...next, ...state, columns, untyped },
  }
}

function withHidden(columns: readonly Column[], { options }: Resolved): Column[] {
  const rename = options['rename'] as Record<string, string> | undefined
  const hidden = new Set(
    ((options['hide'] ?? []) as string[]).map((name) => newName(name, rename).toLowerCase()),
  )
  return Array.from(columns, (column) =>
    hidden.has(column.name.toLowerCase()) ? { ...column, isHidden: true } : column,
  )
}

/** What a source of records remembers if its rows join those of earlier runs. */
function memoryOf(
  resolved: Resolved,
  { isAccumulated, checkpoint }: SourceRequest,
  known: readonly Column[],
): { history?: FieldHistory; fieldNames?: FieldNames } {
  if (isAccumulated !== true || !hasOptionalFields(resolved)) return {}
  const fieldNames = new FieldNames(checkpoint?.fields, known)
  // Entities are read again when a field changes its type.
  return resolved.connector.name === 'entities'
    ? { fieldNames }
    : { fieldNames, history: new FieldHistory(known) }
}

/** Where the source continues, after any edits of the pipeline. `previous` are the columns of its last run. */
function progressOf(
  resolved: Resolved,
  request: SourceRequest,
  scope: string,
): ReturnType<typeof splitProgress> & {
  previous: Checkpoint['columns']
  isEdited: boolean
  replaces: string | undefined
} {
  const { workspace, origin, formerCheckpoints = {} } = request
  const { options } = resolved
  const source = sourceOf(resolved)
  const allowsRepeats = request.allowsRepeats ?? request.limit !== undefined
  const renamed = isIncremental(resolved)
    ? afterRename(formerCheckpoints, resolved, scope, allowsRepeats)
    : undefined
  const checkpoint = request.checkpoint ?? renamed
  const { progress: own, others } = splitProgress(checkpoint, source, scope)
  const hasOthers = Object.keys(others).length > 0
  const edited = own === undefined && origin !== undefined ? editedScope(others, origin) : undefined
  const progress = edited === undefined ? own : afterEdit(others[edited], options, allowsRepeats)
  if (edited !== undefined) delete others[edited]
  if (progress === undefined && hasOthers && isIncremental(resolved))
    workspace.warn(
      'Earlier runs read another source or used other parameters, so this one is read from its start',
    )
  // These sources have a position, but still read all their rows in each run.
  const readsAll =
    !isIncremental(resolved) && (options['series'] === true || resolved.connector.name === 'http')
  const change = readsAll ? undefined : targetChange(progress?.targets, request.targets)
  const isRepeatable = resolved.connector.name === 'entities' && allowsRepeats
  const restarts =
    change !== undefined &&
    (isRepeatable || restartsForTargets(change, options, { allowsRepeats, workspace }))
  return {
    previous: checkpoint?.source === source ? checkpoint.columns : undefined,
    progress: restarts ? undefined : progress,
    others,
    isEdited: edited !== undefined,
    replaces: renamed?.replaces,
  }
}

async function applyDrift(
  workspace: Workspace,
  table: Table,
  previous: readonly Column[],
  policy: NonNullable<TaskSpec['drift']>,
): Promise<Table> {
  const types = new Map(table.columns.map(({ name, type }) => [name, type]))
  const added = [...types.keys()]
    .filter((name) => !previous.some((column) => column.name === name))
    .map((name) => `${quoteName(name)} was added`)
  const removed = previous
    .filter(({ name }) => !types.has(name))
    .map(({ name }) => `${quoteName(name)} was removed`)
  // The values of a PostgreSQL column can decide whether it is read as text.
  const isSame = ({ name, postgresType }: Column): boolean =>
    postgresType === 'numeric' &&
    table.columns.some((now) => now.name === name && now.postgresType === postgresType)
  const retyped = previous
    .filter((column) => !isSame(column))
    .filter(({ name, type }) => familyOf(types.get(name) ?? type) !== familyOf(type))
    .map(({ name, type }) => `${quoteName(name)} changed from ${type} to ${types.get(name)}`)
  const changes = [...added, ...removed, ...retyped]
  if (changes.length === 0) return table
  const refused = { warn: [], keep: retyped, add: [...removed, ...retyped], fail: changes }[policy]
  if (refused.length > 0) throw drifted(refused)
  workspace.warn(`The columns have changed: ${changes.join(', ')}`)
  if (policy !== 'keep') return table
  const list = previous.map(({ name, type }) =>
    types.has(name) ? quoteName(name) : `NULL::${type} AS ${quoteName(name)}`,
  )
  return workspace.table(`SELECT ${list.join(', ')} FROM ${scan(table)}`)
}

function drifted(changes: readonly string[]): Fault {
  return new Fault('schema-drifted', `The columns have changed since the last run: ${changes.join(', ')}`, {
    hint: 'Correct the source, declare its types, or accept the change by one run with "drift: warn".',
  })
}
