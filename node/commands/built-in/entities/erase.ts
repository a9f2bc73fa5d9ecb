// erase: removes an actor's records from every node or from the store.
import { childRuns } from '../workflows/child-runs.ts'
import { eraseRemnants } from './erase-remnants.ts'
import { lockForErasure } from './lock-for-erasure.ts'
import { actorOfStream } from '../../../../runtime/durable/keys/key-archive.ts'
import { checkCancelled } from '../../../journal/maintenance/compactor.ts'
import { defineCommand } from '../../framework/define.ts'
import {
  count,
  duration,
  flag,
  nodeName,
  option,
  optionOr,
  path,
  repeated,
} from '../../framework/parameters.ts'
import { endSubtree } from '../../../journal/end-subtree.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { execute } from '../../framework/dispatch/execute.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isPath } from '../../../../runtime/contracts/path.ts'
import { journalAccess } from '../journal/journal-access.ts'
import { kill } from '../actors/kill.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { randomId } from '../../../../runtime/messaging/outgoing-call.ts'
import { SystemClock } from '../../../platform/system/system-clock.ts'
import { pathsOfType } from './type-paths.ts'
import { settledHome } from '../../framework/dispatch/actor-home.ts'
import type { FaultCode } from '../../../../runtime/faults/fault.ts'
import type { Command } from '../../framework/define.ts'
import type { EndedStreams } from '../../../journal/end-subtree.ts'
import type { Erasure } from '../../../cluster/mirrors/erasure/erasure-log.ts'
import type { ErasureProgress, Erasures } from '../../../cluster/mirrors/erasure/erasures.ts'
import type { MainContext } from '../../framework/context.ts'

const pollMs = 100
/** Erasures that run together share one pass over a journal. */
export const erasedAtOnce = 200
const ownersTried = 32

export interface EraseInput {
  readonly actor: string
  readonly status: boolean
  readonly children: boolean
  readonly all: boolean
  readonly expect: number | undefined
  readonly retired: readonly string[]
  readonly timeout: number
}

export interface Erased extends ErasureProgress {
  readonly path: string
  /** Whether no node's files, and no table of the store, hold the records. */
  readonly isComplete: boolean
  /** The child runs that were erased with it. */
  readonly children?: readonly string[]
  /** The child runs that were not erased, because they do not name it as their parent. */
  readonly kept?: readonly string[]
  /** With `all`: the type's entities, and the first of their paths. */
  readonly entities?: {
    readonly count: number
    readonly examples: readonly string[]
    readonly isDryRun: boolean
  }
}

export const erase: Command<EraseInput, Erased> = defineCommand({
  name: 'erase',
  summary: "Remove an actor's records, and those of its descendants, from every node or from the store.",
  details:
    'Kills the actor, and removes its events, snapshots, timers, idempotency keys and replicas. This cannot be undone. A node that is away erases its copy when it returns. A continuous backup repeats the erasure in every restore. Other backups, exports and projections are not changed. ' +
    'On PostgreSQL and without a cluster, an erasure is complete when the command returns, and --status fails ' +
    'with erasure-unknown. The command refuses with records-unavailable if no current copy is on a live node, ' +
    'or if the actor is a stopped root with a copy on a node that is down.',
  risk: 'high',
  role: 'admin',
  parameters: {
    actor: path('actor path'),
    status: flag('erase nothing new; report the last erasure of this path'),
    children: flag('of a workflow run, also erase the runs that it started'),
    all: flag('the path is an entity type or a workflow; without --expect, only count its entities'),
    expect: option(
      count('with --all: erase the entities if there are exactly this many', { min: 1, max: 1e9 }),
    ),
    retired: repeated(option(nodeName('a former node whose disk is destroyed'))),
    timeout: optionOr(duration('how long to wait for the other nodes', { min: 1, max: 3_600_000 }), 60_000),
  },
  examples: [
    'erase account/ada',
    'erase account/ada --status --retired berlin',
    'erase coupon --all',
    'erase coupon --all --expect 120',
  ],
  view: async () => (await import('./erase.view.ts')).erase,
  async run(input, context) {
    if (!isPath(input.actor)) throw nothingStored(input.actor)
    if (input.all ? input.status || input.children : input.expect !== undefined)
      throw new Fault(
        'argument-invalid',
        'Cannot erase: --expect needs --all, which takes neither --status nor --children',
        {
          hint: 'Erase each type of child runs with a command of its own.',
        },
      )
    return await (input.all ? eraseType : eraseAcrossMoves)(input, context)
  },
})

/** An erasure may be repeated, and must be if the actor's records have gone to another node meanwhile. */
async function eraseAcrossMoves(input: EraseInput, context: MainContext): Promise<Erased> {
  const { node } = context
  for (let triesLeft = node.cluster === undefined ? 0 : ownersTried; ; triesLeft--) {
    try {
      return await eraseActor(input, context)
    } catch (error) {
      if (triesLeft === 0 || !Fault.is(error) || error.code !== 'journal-fenced') throw error
    }
    await node.cluster?.councilClient.council.read()
    await settledHome(node, { path: input.actor }, context)
  }
}

/** The count from the dry run guards against a mistyped name, and against a type that is still in use. */
async function eraseType(input: EraseInput, context: MainContext): Promise<Erased> {
  const { actor: type, expect } = input
  const paths = await pathsOfType(context.node, type)
  const entities = { count: paths.length, examples: paths.slice(0, 3), isDryRun: expect === undefined }
  if (expect !== undefined && expect !== paths.length)
    throw new Fault(
      'delete-conflict',
      `Cannot erase all of "${type}": it has ${paths.length} entities, not ${expect}`,
      {
        hint: 'Nothing was erased. Make sure that the type is no longer used, and repeat the command without --expect.',
      },
    )
  const results: Erased[] = []
  while (results.length < (expect ?? 0)) {
    checkCancelled(context.signal, `erase the rest of "${type}"`)
    const batch = paths.slice(results.length, results.length + erasedAtOnce)
    const outcomes = await Promise.allSettled(batch.map((actor) => eraseActor({ ...input, actor }, context)))
    results.push(...outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : [])))
    const failure = outcomes.find((outcome) => outcome.status === 'rejected')
    if (failure !== undefined) throw withErasedCount(failure.reason, results.length)
    context.progress?.(results.length, paths.length)
  }
  return {
    path: type,
    entities,
    isComplete: !entities.isDryRun && results.every(({ isComplete }) => isComplete),
    erasedOn: [...new Set(results.flatMap(({ erasedOn }) => erasedOn))],
    pending: [...new Map(results.flatMap(({ pending }) => pending).map((one) => [one.node, one])).values()],
    absent: [...new Set(results.flatMap(({ absent }) => absent))],
  }
}

/** The fault of one entity may say that nothing was changed. */
function withErasedCount(error: unknown, erased: number): unknown {
  if (erased === 0 || !Fault.is(error)) return error
  return new Fault(error.code as FaultCode, error.message, {
    hint: `${erased} other entities are erased. For this entity: ${error.hint}`,
    details: error.details,
    cause: error,
  })
}

async function eraseActor(input: EraseInput, context: MainContext): Promise<Erased> {
  if (!input.status) {
    context.node.runtime.host.tenancy?.checkRemoval('erase', input.actor)
    await context.node.apps.beforeErasure?.(input.actor)
    await withoutService(context, 'prepareOfflineErasure', input.actor)
  }
  if (!input.children || input.status) return await eraseOne(input, context)
  const { levels, kept } = await childRuns(context.node, input.actor)
  // The deepest go first, so that a repeated command still finds the rest.
  for (const level of levels.toReversed())
    await Promise.all(level.map((actor) => eraseOne({ ...input, actor }, context)))
  return { ...(await eraseOne(input, context)), children: levels.flat(), kept }
}

async function eraseOne(input: EraseInput, context: MainContext): Promise<Erased> {
  const unlock = input.status ? undefined : await lockForErasure(context.node, input.actor)
  const { absent, ...progress } = await eraseWithCopies(input, context).catch(async (error: unknown) => {
    unlock?.()
    // The lock has activated an entity without records, and looking for them has ended its claim.
    if (unlock !== undefined && Fault.is(error) && error.code === 'actor-unknown')
      await killAll(context, input.actor, [])
    throw error
  })
  const awaited = absent.filter((name) => !input.retired.includes(name))
  const isComplete = progress.pending.length + awaited.length === 0
  return { path: input.actor, isComplete, ...progress, absent: awaited }
}

/** Apps erase their copies last, when the actor can no longer give them new ones. */
async function eraseWithCopies(input: EraseInput, context: MainContext): Promise<ErasureProgress> {
  const { apps, cluster, name } = context.node
  const erasures = cluster?.mirrors?.erasures
  let progress: ErasureProgress
  try {
    progress = await (erasures === undefined
      ? eraseInPlace(input, context)
      : eraseEverywhere(erasures, input, context))
  } catch (error) {
    // An actor without records can still have copies. Its path may be a mere prefix, so only an exact match counts.
    const hasNoRecords = !input.status && Fault.is(error) && error.code === 'actor-unknown'
    if (!hasNoRecords || !(await apps.eraseCopies(input.actor, false))) throw error
    await killAll(context, input.actor, [])
    progress = { erasedOn: [name], pending: [], absent: [] }
  }
  if (input.status) return progress
  await context.node.sql.erase(input.actor, cluster)
  await eraseRemnants(context.node, input.actor)
  await apps.eraseCopies(input.actor, true)
  await withoutService(context, 'recordOfflineErasure', input.actor)
  return progress
}

/** A service with a backup sets `beforeErasure`, and records the erasure in its own hook. Other nodes use these steps. */
async function withoutService(
  { node }: MainContext,
  step: 'prepareOfflineErasure' | 'recordOfflineErasure',
  actor: string,
): Promise<void> {
  const { name, cluster, apps, runtime } = node
  const journalFolder = node.journalUpkeep?.folder
  if (apps.beforeErasure !== undefined || journalFolder === undefined) return
  // A simulated node must not wait for real files.
  if (!(runtime.host.clock instanceof SystemClock)) return
  const steps = await import('../../../stores/backup/continuous/offline-erasure.ts')
  await steps[step]({ name, cluster, journalFolder, clock: runtime.host.clock }, actor)
}

/** For a node's only journal, or a shared store. */
async function eraseInPlace({ actor, status }: EraseInput, context: MainContext): Promise<ErasureProgress> {
  const { node } = context
  const { journal, codec, clock } = journalAccess(node, `erase "${actor}"`)
  const entity = actor.split('/', 2).join('/')
  const isEntity = node.cluster?.isEntity(entity) ?? node.entityManager.register.find(entity) !== undefined
  const head = await journal.head(actor)
  // A mere prefix, such as an entity type, would erase many unrelated actors.
  if (head === undefined && !isEntity && node.find(actor) === undefined) throw nothingStored(actor)
  if (status) throw statusUnavailable(actor)
  const ended = await endSubtree({ journal, codec }, clock, actor)
  if (ended.length === 0) throw nothingStored(actor)
  await killAll(context, actor, ended)
  const ids = ended.map(([id]) => id)
  try {
    await node.queries.erase(ids)
    await journal.purge?.(ids)
  } catch (cause) {
    if (Fault.is(cause) && cause.code === 'erase-incomplete') throw cause
    throw new Fault(
      'erase-incomplete',
      `Cannot finish erasing "${actor}": its state is gone, but files and backups may still hold its records`,
      {
        hint: `Repeat the command after fixing the cause${Fault.is(cause) ? `, ${cause.code}` : ''}.`,
        cause,
      },
    )
  }
  return { erasedOn: [journal.isShared === true ? 'PostgreSQL' : node.name], pending: [], absent: [] }
}

async function eraseEverywhere(
  erasures: Erasures,
  { actor, status, timeout }: EraseInput,
  context: MainContext,
): Promise<ErasureProgress> {
  const { clock } = context.node.runtime.host
  const erasure = status ? await erasures.log.lastOf(actor) : await begin(erasures, actor, context)
  if (erasure === undefined) throw statusUnavailable(actor)
  for (const untilMs = clock.now() + timeout; ;) {
    const progress = await erasures.progress(erasure)
    if (progress.pending.length === 0 || clock.now() >= untilMs) return progress
    checkCancelled(context.signal, `wait for the erasure of "${actor}", which continues`)
    await pause(clock, pollMs)
  }
}

async function begin(erasures: Erasures, actor: string, context: MainContext): Promise<Erasure> {
  const begun = await erasures.begin(actor)
  if (begun === undefined) throw nothingStored(actor)
  await killAll(context, actor, begun.ended)
  return { ...begun, id: randomId(context.node.runtime.host.random) }
}

/** Comes after the tombstones, so that an actor that starts in between is empty. */
async function killAll({ node, signal }: MainContext, top: string, ended: EndedStreams): Promise<void> {
  for (const actor of new Set([top, ...ended.map(([id]) => actorOfStream(id))])) {
    try {
      await execute(node, kill, { actor, forGood: true }, { signal })
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'actor-unknown') throw error
    }
  }
}

function nothingStored(actor: string): Fault {
  return new Fault('actor-unknown', `Cannot erase "${escapeText(actor, 120)}": it has no records`, {
    hint: 'Give the whole path of one actor, as "journal ls" shows it.',
  })
}

function statusUnavailable(actor: string): Fault {
  return new Fault('erasure-unknown', `Cannot report an erasure of "${actor}": this node has recorded none`, {
    hint: 'Run "erase" without --status. Only clusters without a store finish an erasure in the background.',
  })
}
