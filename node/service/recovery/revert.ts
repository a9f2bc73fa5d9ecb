// revert: returns entities, or all of some types, to an earlier state.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { defineCommand } from '../../apps/app-command.ts'
import { findMissingData, missingText } from '../../stores/backup/missing-data.ts'
import { timeOf } from '../../commands/framework/date-text.ts'
import { isUnder } from '../../commands/framework/dispatch/actor-lookup.ts'
import * as param from '../../commands/framework/param.ts'
import { revertibleTypes } from '../../commands/built-in/workflows/run-filter.ts'
import type { AppCommand } from '../../apps/app-command.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { Node } from '../../node.ts'
import type { Crossing } from './revert/consistent-points.ts'
import type { Moment } from './revert/past-states.ts'
import type { Recovery } from './recovery.ts'

const itemsListed = 1_000
const entitiesNamed = 10

interface Outcome {
  readonly path: string
  readonly differences: readonly string[]
  readonly problem?: string
}

/** The numbers count everything, and the lists are cut at `itemsListed`. */
interface Reverted {
  readonly isDryRun: boolean
  readonly matched: number
  readonly changed: number
  readonly failed: number
  readonly entities: readonly Outcome[]
  readonly crossed: number
  readonly crossings: readonly Crossing[]
  readonly unexamined: number
}

export const revert: AppCommand = defineCommand({
  name: 'revert',
  summary: 'Return entities, or all of some types, to their states at an earlier time.',
  details:
    'Appends each state with the event $reverted. Transactions among the selected entities are kept or undone whole, and one with another entity refuses the revert unless --with or --except names that entity. Timers, idempotency keys and sent messages stay as they are. Exits with 1 if an entity could not be reverted.',
  risk: 'high',
  role: 'admin',
  parameters: {
    actor: param.path('path of an entity, or an entity type'),
    with: param.repeated(param.path('another entity or type to revert with it; repeatable')),
    except: param.repeated(
      param.path('an entity or type to leave as it is, even if that splits transactions; repeatable'),
    ),
    at: param.option(param.text("a time, a period such as 2h, or one entity's record number; required")),
    dryRun: param.flag('only show the differences, and what crosses the boundary of the selection'),
  },
  examples: ['revert account/ada --at 120 --dry-run', 'revert account --with order --at 2027-01-05T09:30Z'],
  async run(
    { actor, with: others, except, at = '', dryRun },
    { app, caller, signal, progress },
  ): Promise<Reverted> {
    const recovery = app.state as Recovery
    const { node } = recovery
    const isOne = actor.includes('/') && others.length === 0
    const named = await select(node, app, [actor, ...others])
    const paths = named.filter((path) => !except.some((one) => isUnder(path, one)))
    const moment = isOne && /^\d+$/.test(at) ? { seq: Number(at) } : pastMoment(at, app.clock.wall())
    const { PastStates } = await import('./revert/past-states.ts')
    const { Reversion } = await import('./revert/reversion.ts')
    await using states = new PastStates(recovery, isOne ? paths : revertibleTypes(node), moment)
    const reversion = new Reversion({ node, states, by: caller.id, signal, progress })
    const { crossings, unexamined } = await reversion.plan(paths)
    requireKnown(except, [...named, ...crossings.flatMap(({ undoneIn, staysIn }) => [undoneIn, staysIn])])
    if (!dryRun) {
      requireWholeTransactions(crossings, except)
      await reversion.apply()
    }
    const { changes, failures } = reversion
    const failure = failures.get(actor)
    if (isOne && failure !== undefined) throw failure
    const changed = changes.entries().map(([path, { differences }]) => ({ path, differences }))
    const failed = failures
      .entries()
      .map(([path, { message }]) => ({ path, differences: [], problem: message }))
    return {
      isDryRun: dryRun,
      matched: paths.length,
      changed: changes.size,
      failed: failures.size,
      entities: [...changed.take(itemsListed), ...failed.take(itemsListed)],
      crossed: crossings.length,
      crossings: crossings.slice(0, itemsListed),
      unexamined,
    }
  },
  render,
  exitCode: ({ failed }) => Number(failed > 0),
})

function pastMoment(at: string, nowMs: number): Moment {
  const atMs = timeOf('at', at, nowMs).getTime()
  if (atMs <= nowMs) return { atMs }
  throw new Fault('argument-invalid', `Cannot revert to ${at}: it is in the future`, {
    hint: 'Check the time and its zone.',
  })
}

async function select(node: Node, app: AppContext, actors: readonly string[]): Promise<string[]> {
  const paths = new Set<string>()
  for (const actor of actors) {
    requireRevertible(node, actor)
    for (const path of actor.includes('/') ? [actor] : await storedEntities(node, app, actor)) paths.add(path)
  }
  return [...paths]
}

function requireWholeTransactions(crossings: readonly Crossing[], except: readonly string[]): void {
  const split = crossings.filter(
    ({ kind, staysIn }) => kind === 'transaction' && !except.some((one) => isUnder(staysIn, one)),
  )
  const others = [...new Set(split.map(({ staysIn }) => staysIn))]
  if (others.length === 0) return
  const more = others.length > entitiesNamed ? ` and ${others.length - entitiesNamed} more` : ''
  throw new Fault(
    'argument-invalid',
    `Cannot revert one side of a transaction: it would stay in ${others.slice(0, entitiesNamed).join(', ')}${more}`,
    {
      hint: 'Revert those entities too with --with, or split the transactions on purpose with --except. Both take a path or a type.',
    },
  )
}

/** A misspelled path would otherwise revert the entity that it was meant to spare. */
function requireKnown(except: readonly string[], paths: readonly string[]): void {
  const unknown = except.find((one) => !paths.some((path) => isUnder(path, one)))
  if (unknown === undefined) return
  throw new Fault(
    'argument-invalid',
    `Cannot leave out "${escapeText(unknown, 120)}": it is not among the selected entities or their partners`,
    {
      hint: 'Give --except the whole path of an entity, or a type.',
    },
  )
}

function requireRevertible(node: Node, actor: string): void {
  const types = revertibleTypes(node)
  const [type = '', ...key] = actor.split('/')
  if (types.includes(type) && key.length <= 1) return
  throw new Fault(
    'argument-invalid',
    `Cannot revert "${escapeText(actor, 120)}": it is not a durable entity, or it is internal or a workflow`,
    {
      hint: `These types can be reverted: ${types.join(', ')}.`,
    },
  )
}

async function storedEntities(node: Node, { peers }: AppContext, type: string): Promise<string[]> {
  const missing = node.cluster === undefined ? [] : findMissingData(node.cluster.facts)
  if (missing.length > 0)
    throw new Fault(
      'records-unavailable',
      `Cannot list all entities: ${missingText(missing)} are unavailable`,
      { hint: 'Start that node.' },
    )
  const paths = new Set<string>()
  for (const name of [node.name, ...(node.storeEnvironment === undefined ? peers.names : [])]) {
    for (let after = `${type}/`; after.startsWith(`${type}/`);) {
      const ids = await peers.call<string[]>(name, 'stored-ids', after)
      for (const id of ids) if (id.startsWith(`${type}/`) && id.split('/').length === 2) paths.add(id)
      after = ids.at(-1) ?? ''
    }
  }
  return [...paths].toSorted()
}

function render({
  isDryRun,
  matched,
  changed,
  failed,
  entities,
  crossed,
  crossings,
  unexamined,
}: Reverted): string {
  const lines = entities.flatMap(({ path, differences, problem }) => [
    problem ?? path,
    ...differences.map((line) => `  ${line}`),
  ])
  if (crossed > 0) lines.push(`${crossed} transactions and reliable messages are undone on one side only:`)
  for (const { kind, name, undoneIn, staysIn } of crossings)
    lines.push(`  ${kind} ${name}: undone in ${undoneIn}, stays in ${staysIn}`)
  if (unexamined > 0)
    lines.push(
      `${unexamined} entities were read from the backup, which does not show their later transactions and messages.`,
    )
  lines.push(
    `${isDryRun ? 'Would revert' : 'Reverted'} ${changed} of ${matched} entities; ${failed} cannot be reverted.`,
  )
  return lines.join('\n')
}
