// The filter that selects workflow runs, and the entity types that it covers.
import { bodyOfWorkflow } from '../../../features/workflows/workflow.ts'
import { choice, flag, option, text } from '../../framework/parameters.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { cursorAfter, missingKey, queryRowsMax } from '../../../features/queries/index.ts'
import { pathBytesMax } from '../../../../runtime/contracts/path.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { meets, severalSteps } from '../../../features/workflows/operator/summary.ts'
import { timeOf } from '../../framework/date-text.ts'
import type { QueryAccess } from '../../../features/queries/index.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Parameters } from '../../framework/parameters.ts'
import type { RunFields } from '../../../features/workflows/types.ts'
import type { Where } from '../../../../runtime/contracts/query.ts'

export const runStatuses = [
  'new',
  'queued',
  'running',
  'paused',
  'compensating',
  'completed',
  'failed',
  'cancelled',
] as const

export interface RunFilter {
  readonly type: string | undefined
  readonly key: string | undefined
  readonly status: RunFields['status'] | undefined
  readonly step: string | undefined
  readonly failing: boolean
  readonly since: string | undefined
  readonly until: string | undefined
}

export const filterParameters: Parameters<RunFilter> = {
  type: option(text('only runs of this workflow')),
  key: option(text('only runs whose key starts with this')),
  status: option(choice('only runs with this status', runStatuses)),
  step: option(text('only runs that are at this step')),
  failing: flag('only runs that have not ended and have an error'),
  since: option(text('only runs that started at or after this date or time, or within a period such as 2h')),
  until: option(
    text('only runs that started before this date or time, or longer ago than a period such as 30d'),
  ),
}

/** With `step`, this selects too many runs; see `meets`. @throws {Fault} `argument-invalid` */
export function whereOf({ status, step, failing, since, until }: Partial<RunFilter>, nowMs: number): Where {
  const startedAt = {
    ...(since !== undefined && { gte: timeOf('since', since, nowMs) }),
    ...(until !== undefined && { lt: timeOf('until', until, nowMs) }),
  }
  return {
    ...(failing === true && {
      status: { in: ['running', 'paused', 'compensating'].filter((one) => one === (status ?? one)) },
      problem: { gte: '' },
    }),
    ...(status !== undefined && failing !== true && { status }),
    ...(step !== undefined && { step: { in: [step, severalSteps] } }),
    ...((since ?? until) !== undefined && { startedAt }),
  }
}

interface RunSearch {
  readonly where: Where
  readonly step?: string | undefined
  readonly keys?: readonly string[] | undefined
  readonly access?: QueryAccess | undefined
}

/** The keys of the matching runs that start with `prefix`. Undefined without one. @throws {Fault} `argument-invalid` */
export async function keysWithPrefix(
  node: CommandNode,
  name: string,
  prefix: string | undefined,
  { where, access }: RunSearch,
): Promise<string[] | undefined> {
  if (prefix === undefined) return undefined
  // Paths are ASCII, and without `orderBy` the rows are in the order of their paths.
  const path = entityPath({ name }, prefix)
  const before = `${path.slice(0, -1)}${String.fromCodePoint((path.codePointAt(path.length - 1) ?? 1) - 1)}${'~'.repeat(pathBytesMax)}`
  const after = cursorAfter({ id: before, sort: missingKey }, { orderBy: null, descending: false })
  const { rows, next } = await node.queries.query(name, { where, after, limit: queryRowsMax }, access)
  const keys = rows.map(({ key }) => key).filter((key) => key.startsWith(prefix))
  if (next === null || keys.length < rows.length) return keys
  throw new Fault(
    'argument-invalid',
    `Cannot select runs by "${escapeText(prefix, 60)}": more than ${queryRowsMax} keys start with it`,
    { hint: 'Give more of the key, or another filter.' },
  )
}

/** The keys of the matching runs, page by page in the order of paths, which no action changes. */
export async function* matchingKeys(
  node: CommandNode,
  type: string,
  { where, step, keys, access }: RunSearch,
  limit: number,
): AsyncGenerator<string[]> {
  for (let after: string | null | undefined; after !== null;) {
    const { rows, next } = await node.queries.query(
      type,
      { where, after, limit, ...(keys && { keys }) },
      access,
    )
    yield rows.filter(({ fields }) => meets(fields as unknown as RunFields, { step })).map(({ key }) => key)
    after = next
  }
}

export async function countRuns(
  node: CommandNode,
  type: string,
  { where, step, keys, access }: RunSearch,
): Promise<number> {
  const plain = step === undefined ? where : { ...where, step }
  let { total = 0 } = await node.queries.query(
    type,
    { where: plain, limit: 0, count: true, ...(keys && { keys }) },
    access,
  )
  if (step === undefined) return total
  for await (const page of matchingKeys(
    node,
    type,
    { where: { ...where, step: severalSteps }, step, keys, access },
    queryRowsMax,
  ))
    total += page.length
  return total
}

/** Registers the types that other nodes have announced, if this node has their code. */
export function entityTypes(node: CommandNode, matches: (definition: ActorDefinition) => boolean): string[] {
  for (const { definition } of node.definitions.list()) node.cluster?.isEntity(`${definition.name}/key`)
  const types = [...node.entityManager.register.kinds()].filter(({ definition }) => matches(definition))
  return types.map(({ definition }) => definition.name).toSorted()
}

/** @throws {Fault} `workflow-unknown` */
export function workflowTypes(node: CommandNode, only: string | undefined): string[] {
  const types = entityTypes(node, (definition) => bodyOfWorkflow(definition) !== undefined)
  if (only === undefined) return types
  if (types.includes(only)) return [only]
  throw new Fault('workflow-unknown', `Cannot find the workflow "${escapeText(only, 64)}"`, {
    hint:
      types.length === 0 ? 'List a workflow in the entities of an app.' : `There are: ${types.join(', ')}.`,
  })
}

/** A run would repeat its steps, and an internal entity accepts changes only from its own app. */
export function revertibleTypes(node: CommandNode): string[] {
  return entityTypes(
    node,
    (one) => one.isDurable && one.spec.internal !== true && bodyOfWorkflow(one) === undefined,
  )
}
