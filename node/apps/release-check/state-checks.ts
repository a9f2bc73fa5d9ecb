// Checks one entity's state against a release: its shape, its index and its view. No handler or hook runs.
import { thrownLine } from '../../../runtime/faults/stack-head.ts'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import {
  comparedFields,
  indexFieldsOf,
  rowFields,
  withTenantField,
} from '../../../runtime/durable/state/index-fields.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { decodeFields, indexFieldsMax, withoutFields, isIntactRow } from '../../features/queries/index.ts'
import { isPlainObject } from '../../../runtime/base/predicates.ts'
import { tablesOf } from '../../../runtime/definitions/sql-tables.ts'
import { cellsOf } from '../../features/sql/rows.ts'
import type { Viewer } from '../../../runtime/definitions/actor.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Replay } from '../../../runtime/durable/state/replay.ts'
import type { IndexRow } from '../../features/queries/index.ts'
import type { Problem } from './findings.ts'

export function thrownProblem(claim: string, error: unknown, level: Problem['level'] = 'failure'): Problem {
  const cause = Fault.is(error) ? (error.cause ?? error) : error
  return {
    level,
    claim,
    detail: describeThrown(cause).message,
    line: Fault.is(cause) ? undefined : thrownLine(cause),
  }
}

export function loadProblem(error: unknown): Problem {
  const places: Record<string, string> = {
    'upgrade-failed': 'fail in upgrade',
    'event-failed': 'fail in an event function',
  }
  return thrownProblem((Fault.is(error) ? places[error.code] : undefined) ?? 'cannot be loaded', error)
}

const warning = (claim: string): Problem => ({ level: 'warning', claim })
const failure = (claim: string): Problem => ({
  level: 'failure',
  claim: `${claim} (raise version, and give an upgrade)`,
})

/** Only top-level fields get their defaults, and nothing converts a field whose type has changed. */
export function* shapeProblems({ state, conversion, removed }: Replay, initial: unknown): Generator<Problem> {
  if (!isPlainObject(initial)) return
  if (!isPlainObject(state)) {
    if (conversion === 'upgraded' && state === undefined)
      yield { level: 'failure', claim: 'have no state, because upgrade returns nothing' }
    return
  }
  for (const field of removed ?? [])
    if (Object.hasOwn(initial, field) && !Object.hasOwn(state, field))
      yield warning(`were stored without the field "${field}", so it gets no default`)
  for (const [field, value] of Object.entries(initial))
    if (Object.hasOwn(state, field)) yield* differences(state[field], value, field, conversion !== 'upgraded')
}

function* differences(
  stored: unknown,
  initial: unknown,
  path: string,
  isUnconverted: boolean,
): Generator<Problem> {
  if (Number.isNaN(stored) && !Number.isNaN(initial)) yield warning(`have NaN in "${path}"`)
  if (stored === undefined && initial !== undefined) yield warning(`have undefined in "${path}"`)
  if (stored === null || stored === undefined || initial === null || initial === undefined) return
  if (typeOf(stored) !== typeOf(initial))
    yield warning(`have a value of type ${typeOf(stored)} in "${path}", where state() has ${typeOf(initial)}`)
  if (!isPlainObject(stored) || !isPlainObject(initial)) return
  const mayBeRenamed = Object.keys(stored).some((field) => !Object.hasOwn(initial, field))
  for (const [field, value] of Object.entries(initial)) {
    const claim = `lack the nested field "${path}.${field}", which only an upgrade can add`
    if (Object.hasOwn(stored, field))
      yield* differences(stored[field], value, `${path}.${field}`, isUnconverted)
    // Arithmetic on a missing number gives NaN instead of an error.
    else if (value !== undefined)
      yield (isUnconverted && (mayBeRenamed || typeof value === 'number') ? failure : warning)(claim)
  }
}

function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}

/** @param row what the table that the release would query has for this entity; `ignored` are the fields that it adds or removes */
export function indexProblem(
  definition: ActorDefinition,
  { state, seq }: Replay,
  codec: CommitCodec,
  row: (Pick<IndexRow, 'id' | 'seq' | 'data'> & { readonly ignored: readonly string[] }) | undefined,
): Problem | undefined {
  if (definition.spec.index === undefined) return undefined
  try {
    const fields = rowFields(
      withTenantField(definition, row?.id ?? '', indexFieldsOf(definition, copyData(state))),
    )
    if (comparedFields(definition, fields).length > indexFieldsMax)
      return { level: 'failure', claim: `have more than ${indexFieldsMax} index fields` }
    codec.encode({ events: [['', fields, 0]] }, 'store the fields')
    if (row?.seq !== seq || !isIntactRow(row)) return undefined
    const stored = withoutFields(row.data && decodeFields(codec, row.data), row.ignored)
    return payloadDigest(stored) === payloadDigest(withoutFields(fields, row.ignored))
      ? undefined
      : outdatedRow
  } catch (error) {
    return thrownProblem('fail in index', error)
  }
}

export function columnsProblem(definition: ActorDefinition, state: unknown): Problem | undefined {
  try {
    if (definition.spec.columns !== undefined) cellsOf(tablesOf(definition), '', state)
    return undefined
  } catch (error) {
    return { level: 'failure', claim: 'do not fit their SQL columns', detail: describeThrown(error).message }
  }
}

export const outdatedRow: Problem = {
  level: 'failure',
  claim: 'have an index row that this release computes differently (raise indexVersion)',
}

/** A view that depends on its viewer may be meant to fail for a stranger, so that is only a warning. */
export function viewProblem({ spec }: ActorDefinition, state: unknown, key: string): Problem | undefined {
  const viewer = { id: key, roles: ['user'], kind: 'user' } satisfies Viewer
  const use = { level: 'failure' as Problem['level'] }
  try {
    spec.view?.(
      copyData(state),
      {
        ...viewer,
        get id() {
          use.level = 'warning'
          return viewer.id
        },
      },
      spec.transient?.(copyData(state)),
    )
    return undefined
  } catch (error) {
    return Fault.is(error) ? undefined : thrownProblem('fail in view', error, use.level)
  }
}
