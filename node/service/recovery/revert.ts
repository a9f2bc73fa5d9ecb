// revert: returns one entity, or all of a type, to an earlier state.
import { isDeepStrictEqual } from 'node:util'
import { revertName } from '../../../runtime/durable/system-messages.ts'
import { escapeText } from '../../../runtime/escape.ts'
import { Fault } from '../../../runtime/fault.ts'
import { lookupRef } from '../../../runtime/messaging/ref.ts'
import { defineCommand } from '../../apps/app-command.ts'
import { findMissingData, missingText } from '../../backup/missing-data.ts'
import { timeOf } from '../../commands/date-text.ts'
import { replayTarget } from '../../commands/journal/historical-state.ts'
import * as param from '../../commands/param.ts'
import { entityTypes } from '../../commands/workflows/run-filter.ts'
import { bodyOfWorkflow } from '../../patterns/workflow/workflow.ts'
import { plain } from '../../plain.ts'
import type { AppCommand } from '../../apps/app-command.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { Node } from '../../node.ts'
import type { Moment, PastStates } from './past-states.ts'
import type { Recovery } from './recovery.ts'

const entitiesAtOnce = 32
const entitiesListed = 1_000
const differencesListed = 20

interface Outcome {
  readonly path: string
  readonly differences: readonly string[]
  readonly problem?: string
}

export const revert: AppCommand = defineCommand({
  name: 'revert',
  summary: 'Return an entity, or all of a type, to the state at an earlier time.',
  details:
    'Appends that state with the event $reverted. Timers, idempotency keys and sent messages stay as they are. Exits with 1 if an entity could not be reverted.',
  risk: 'high',
  role: 'admin',
  parameters: {
    actor: param.path('path of an entity, or an entity type'),
    at: param.option(param.text("a time, a period such as 2h, or one entity's record number; required")),
    dryRun: param.flag('only show the differences'),
  },
  examples: ['revert account/ada --at 120 --dry-run', 'revert account --at 2027-01-05T09:30Z'],
  async run({ actor, at = '', dryRun }, { app, signal, progress }) {
    const recovery = app.state as Recovery
    const { node } = recovery
    const isOne = actor.includes('/')
    requireRevertible(node, actor)
    const moment: Moment =
      isOne && /^\d+$/.test(at) ? { seq: Number(at) } : { atMs: timeOf('at', at, app.clock.wall()).getTime() }
    if ((moment.atMs ?? 0) > app.clock.wall())
      throw new Fault('argument-invalid', `Cannot revert to ${at}: it is in the future`, {
        hint: 'Check the time and its zone.',
      })
    await using states = new (await import('./past-states.ts')).PastStates(recovery, actor, moment)
    const paths = isOne ? [actor] : await storedEntities(node, app, actor)
    const result = {
      isDryRun: dryRun,
      matched: paths.length,
      changed: 0,
      failed: 0,
      entities: [] as Outcome[],
    }
    const attempt = async (path: string): Promise<void> => {
      try {
        const outcome = await revertOne(node, states, path, dryRun)
        if (outcome.differences.length > 0 && ++result.changed <= entitiesListed)
          result.entities.push(outcome)
      } catch (error) {
        if (isOne || !Fault.is(error)) throw error
        if (++result.failed <= entitiesListed)
          result.entities.push({ path, differences: [], problem: error.message })
      }
    }
    for (let done = 0; done < paths.length; done += entitiesAtOnce) {
      signal.throwIfAborted()
      progress(done, paths.length)
      await Promise.all(paths.slice(done, done + entitiesAtOnce).map(attempt))
    }
    return result
  },
  render: ({ isDryRun, matched, changed, failed, entities }) =>
    [
      ...entities.flatMap(({ path, differences, problem }) => [
        problem ?? path,
        ...differences.map((line) => `  ${line}`),
      ]),
      `${isDryRun ? 'Would revert' : 'Reverted'} ${changed} of ${matched} entities; ${failed} cannot be reverted.`,
    ].join('\n'),
  exitCode: ({ failed }) => Number(failed > 0),
})

/** A run would repeat its steps, and an internal entity accepts changes only from its own app. */
function requireRevertible(node: Node, actor: string): void {
  const types = entityTypes(
    node,
    (one) => one.isDurable && one.spec.internal !== true && bodyOfWorkflow(one) === undefined,
  )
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

async function revertOne(node: Node, states: PastStates, path: string, isDryRun: boolean): Promise<Outcome> {
  const actor = replayTarget(node, path, undefined, `revert "${path}"`)
  const [past, now] = [await states.earlier(actor), await states.current(actor)]
  if (past === undefined || now?.seq === 0) {
    const nearest = await states.nearestTime(path)
    const offer = nearest === undefined ? '' : `; the backup has that of ${nearest}`
    throw new Fault(
      'record-unknown',
      `Cannot revert "${path}": ${now?.seq === 0 ? 'it has no records' : `that state is no longer kept${offer}`}`,
      {
        hint: 'Without events, only the last state is stored. "troupe serve --backup" keeps earlier ones, unless they are erased.',
      },
    )
  }
  const differences = differencesOf('state', now?.state, past.state).take(differencesListed).toArray()
  if (!isDryRun && differences.length > 0) {
    const request = { state: { version: actor.definition.version, data: past.state }, to: { seq: past.seq } }
    await lookupRef(node.runtime.host, path).ask(revertName, request, { timeoutMs: 30_000 })
  }
  return { path, differences }
}

function* differencesOf(field: string, now: unknown, then: unknown): Generator<string> {
  if (isDeepStrictEqual(now, then)) return
  const [a, b] = [fieldsOf(now), fieldsOf(then)]
  if (a === undefined || b === undefined || isDeepStrictEqual(a, b))
    yield `${field}: ${shown(now)} → ${shown(then)}`
  else
    for (const key of new Set([...a.keys(), ...b.keys()]))
      yield* differencesOf(`${field}.${escapeText(key, 60)}`, a.get(key), b.get(key))
}

function fieldsOf(value: unknown): Map<string, unknown> | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  return new Map(Object.entries(value).filter(([, field]) => field !== undefined))
}

function shown(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(plain(value))
}
