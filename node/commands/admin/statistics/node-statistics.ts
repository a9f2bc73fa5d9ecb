// Collects the counters of a node's threads and of all members.
import { down } from '../../../../runtime/cell/cell-flags.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { getHeapStatistics } from 'node:v8'
import { queryNodes, threadTimeoutMs } from './node-query.ts'
import { systemUsage } from '../../../platform/system/system-usage.ts'
import { mirrorsOf } from './mirror-lines.ts'
import { TroubledActors, troubledRows } from './troubled-actors.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import type { HeldCounts } from '../../../features/work-hold.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type {
  DefinitionStatistics,
  MessageCounters,
  NodeReport,
  NodeStatistics,
  ThreadStatistics,
} from './statistics.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { NodeQuery } from './node-query.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

export const countersProbe: Probe<null, Omit<ThreadStatistics, 'slot' | 'id'>> = {
  name: 'thread-counters',
  run({ runtime }) {
    const { totals, deadLetters, givenUp } = runtime.host
    const definitions = new Map<string, DefinitionStatistics>()
    let handled = totals.handled - totals.handledElsewhere
    let waiting = 0
    const troubled = new TroubledActors(runtime.host)
    const visit = (parent: Cell): void => {
      for (let cell = parent.firstChild; cell !== undefined; cell = cell.next) {
        handled += cell.handled
        waiting += cell.waiting
        addCell(definitions, cell)
        troubled.add(cell)
        visit(cell)
      }
    }
    visit(runtime.guardian)
    const { activeMs, idleMs } = systemUsage()
    return {
      actors: totals.actors,
      handled,
      waiting,
      restarts: totals.restarts,
      deadLetters: deadLetters.total,
      givenUp: { total: givenUp.total, actors: givenUp.list() },
      ...troubled.read(),
      deadReasons: deadLetters.counts(),
      heapBytes: getHeapStatistics().used_heap_size,
      activeMs,
      idleMs,
      definitions: [...definitions.values()],
    }
  },
}

function addCell(definitions: Map<string, DefinitionStatistics>, { definition, waiting, flags }: Cell): void {
  let sums = definitions.get(definition.name)
  if (sums === undefined) {
    sums = { definition: definition.name, actors: 0, failed: 0, waiting: 0, waitingMax: 0 }
    definitions.set(definition.name, sums)
  }
  sums.actors++
  if ((flags & down) !== 0) sums.failed++
  sums.waiting += waiting
  sums.waitingMax = Math.max(sums.waitingMax, waiting)
}

export const nodeStatistics: NodeQuery<NodeStatistics> = {
  name: 'node-statistics',
  async run(node, _input, signal) {
    const { parts, silent } = await gather(node, countersProbe, { input: null, signal, ms: threadTimeoutMs })
    const threads = parts.map(({ slot, id, data }) =>
      Object.assign(data, { slot, id }, dedicationOf(node, slot), withoutRespawned(node, data)),
    )
    const sum = (key: keyof MessageCounters): number =>
      threads.reduce((total, thread) => total + thread[key], 0)
    const atMs = node.runtime.host.clock.wall()
    const hung = node.entityManager.hung.list().toSorted((a, b) => a.sinceMs - b.sinceMs)
    const { user, system } = process.cpuUsage()
    return {
      node: node.name,
      atMs,
      uptimeMs: atMs - node.runtime.startedAtWallMs,
      cpuMs: (user + system) / 1_000,
      rssBytes: process.memoryUsage.rss(),
      memoryShare: systemUsage().memoryShare,
      actors: sum('actors'),
      handled: sum('handled'),
      waiting: sum('waiting'),
      restarts: sum('restarts'),
      deadLetters: sum('deadLetters'),
      threads,
      silentThreads: silent,
      threadsReplaced: node.coordinator?.workerPool.replaced ?? 0,
      ...(node.workHold?.isHolding === true && { heldWork: await heldCountsOf(node) }),
      stuckItems: node.entityManager.stuck.count,
      failedProjections: node.projections.list.flatMap(({ fault }) =>
        fault === undefined ? [] : { message: fault.message, hint: fault.hint },
      ),
      hung: { total: hung.length, items: hung.slice(0, troubledRows) },
      blockingSteps: node.entityManager.hung
        .list()
        .filter(({ queue }) => queue !== undefined)
        .slice(0, 100),
      unindexed: unindexedOf(node),
      unreadable: node.entityManager.unreadable.count(),
      ...clusterStatistics(node),
    }
  },
}

async function heldCountsOf({ workHold, runtime }: CommandNode): Promise<HeldCounts | null> {
  const counting = Promise.resolve(workHold?.counts()).catch(() => undefined)
  const counts = await within(runtime.host.clock, { ms: threadTimeoutMs / 2 }, counting)
  return counts === expired ? null : (counts ?? null)
}

function dedicationOf({ coordinator }: CommandNode, slot: number): Pick<ThreadStatistics, 'isDedicated'> {
  const worker = slot === 0 ? undefined : coordinator?.workerPool.inSlot(slot)
  return worker?.kind === 'dedicated' && !worker.isForTrials ? { isDedicated: true } : {}
}

/** A thread does not learn that a root which it gave up has been spawned again elsewhere. */
function withoutRespawned(
  { coordinator, cluster }: CommandNode,
  { givenUp }: Pick<ThreadStatistics, 'givenUp'>,
): Pick<ThreadStatistics, 'givenUp'> {
  if (givenUp === undefined) return {}
  const actors = givenUp.actors.filter(
    ({ path }) => (coordinator?.directory.homes.get(path) ?? cluster?.facts.home(path)) === undefined,
  )
  return { givenUp: { ...givenUp, actors } }
}

const indexReadMs = 5_000
const indexReadings = new WeakMap<object, { count: number; dueMs: number; isReading: boolean }>()

/** The index can be slow or in a database, so the statistics do not wait for it. */
function unindexedOf({ queries, runtime }: CommandNode): number {
  const { clock } = runtime.host
  const reading = indexReadings.get(runtime) ?? { count: 0, dueMs: 0, isReading: false }
  indexReadings.set(runtime, reading)
  if (!reading.isReading && clock.now() >= reading.dueMs) {
    reading.isReading = true
    void queries.backlogs().then((types) => {
      const count = types.reduce((sum, { failed }) => sum + failed, 0)
      return indexReadings.set(runtime, { count, dueMs: clock.now() + indexReadMs, isReading: false })
    })
  }
  return reading.count
}

function clusterStatistics({
  cluster,
  runtime,
}: CommandNode): Pick<
  NodeStatistics,
  | 'isFrozen'
  | 'impairment'
  | 'lease'
  | 'slowness'
  | 'syncMs'
  | 'view'
  | 'peers'
  | 'replicas'
  | 'copies'
  | 'receivedBytes'
> {
  if (cluster === undefined) return { isFrozen: false, view: 0, peers: [], replicas: [] }
  const { fault } = cluster.health
  const { slowness, meter } = cluster.selfDrain
  const copies = cluster.mirrors?.copies.measure()
  return {
    isFrozen: cluster.isFrozen,
    ...(fault && { impairment: { message: fault.message, hint: fault.hint } }),
    lease: cluster.leaseStatistics,
    ...(slowness && { slowness }),
    syncMs: meter.syncMs,
    // Without a quorum nobody removes dead members, so their copies would still be counted.
    ...(copies && { copies: cluster.isFrozen ? { ...copies, shards: [], stopped: undefined } : copies }),
    view: cluster.facts.view,
    peers: [...cluster.facts.members()]
      .filter(({ number }) => number !== cluster.member && cluster.talk(number)?.line.isAttached === true)
      .map(({ name }) => name),
    receivedBytes: Object.fromEntries(
      [...cluster.facts.members()]
        .filter(({ number }) => number !== cluster.member)
        .map(({ name, number }) => [name, cluster.talk(number)?.wire.receivedBytes ?? 0]),
    ),
    replicas: mirrorsOf(cluster, runtime.host.clock.now()).flatMap(
      ({ mirror, roots, held, behind, lateMs }) =>
        mirror === null ? [] : [{ node: mirror, assigned: roots, inSync: held, behind, lateMs }],
    ),
  }
}

export async function nodeReports(node: CommandNode): Promise<NodeReport[]> {
  const members = new Map([...(node.cluster?.facts.members() ?? [])].map((member) => [member.name, member]))
  const answers = await queryNodes(node, nodeStatistics, null)
  return answers.map(({ node: name, data, tookMs }) => ({
    name,
    status: members.get(name)?.status ?? (node.cluster === undefined ? 'up' : 'joining'),
    labels: members.get(name)?.labels ?? [],
    rttMs: data === undefined ? null : tookMs,
    statistics: data ?? null,
  }))
}
