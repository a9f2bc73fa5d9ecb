// The inspector as an app: its live feeds and its web pages.
import * as param from '../commands/framework/param.ts'
import { actorSortKeys } from '../commands/admin/statistics/statistics.ts'
import { actorStatuses } from '../../runtime/cell/diagnostics/inspect.ts'
import { actorWindow } from './actor-window.ts'
import { defineApp } from '../apps/app.ts'
import { defineCommand } from '../apps/app-command.ts'
import { actorUnknown } from '../commands/framework/dispatch/actor-lookup.ts'
import { durableActors, replayRange } from './journal.ts'
import { recordTraces } from './trace-recording.ts'
import { feed, shared } from './feed.ts'
import { builtInDefinitions } from '../server/telemetry/built-in-definitions.ts'
import { latencyHistoryMsMax, latencySampleMs } from './latency-history.ts'
import { LatencyMonitor } from './latency-monitor.ts'
import { monitorCluster } from './cluster-monitor.ts'
import { Timeline } from './timeline.ts'
import { webRoutes } from './web-routes.ts'
import { entityTypes, revertibleTypes } from '../commands/built-in/workflows/run-filter.ts'
import { busiest, busiestRows } from './app-health.ts'
import { pathsOf } from './logs/log-erasure.ts'
import { ClusterLog } from './logs/cluster-log.ts'
import { entityDetails, listEntities, payloadSchema } from './entities.ts'
import { actorPlaces } from './actor-places.ts'
import type { ActorPlaces } from './actor-places.ts'
import type { LogEntry } from './logs/log-erasure.ts'
import type { LogView } from './logs/cluster-log.ts'
import type { AppHealth } from './app-health.ts'
import type { App } from '../apps/app.ts'
import type { AppCommandContext } from '../apps/app-command.ts'
import type { ClusterView } from './cluster-monitor.ts'

/** Rows of the actor tree in one inspector feed. */
const actorRowsMax = 500

interface State {
  readonly readCluster: () => Promise<ClusterView>
  readonly readPlaces: () => Promise<ActorPlaces>
  readonly timeline: Timeline
  readonly latency: LatencyMonitor
  readonly log: ClusterLog
}

type Context = AppCommandContext<unknown, State>

const read = { role: 'view', risk: 'low', isHidden: true } as const
const liveFeed = { ...read, answers: 'stream' } as const
const actor = param.path('actor path')
const seq = param.count('record number', { min: 1, max: Number.MAX_SAFE_INTEGER })

const commands = [
  defineCommand({
    ...liveFeed,
    name: 'inspector cluster',
    summary: 'Follow the statistics of all nodes.',
    run: (_input, { app, signal }: Context) => feed(app.state.readCluster, signal),
  }),
  defineCommand({
    ...liveFeed,
    name: 'inspector places',
    summary: 'Follow where the actors run.',
    run: (_input, { app, signal }: Context) => feed(app.state.readPlaces, signal),
  }),
  defineCommand({
    ...liveFeed,
    name: 'inspector timeline',
    summary: 'Follow failures, failovers and moves.',
    run: (_input, { app, signal }: Context) => feed(app.state.timeline.read, signal),
  }),
  defineCommand({
    ...read,
    name: 'inspector latency',
    summary: 'Show the latency and error rate of all nodes over a range of time.',
    parameters: {
      range: param.optionOr(
        param.duration('how far back', { min: latencySampleMs, max: latencyHistoryMsMax }),
        900_000,
      ),
      definition: param.option(param.text('chart only this definition')),
      internals: param.flag("include the built-in apps' definitions"),
    },
    run: (query, { app }: Context) => app.state.latency.read(query),
  }),
  defineCommand({
    ...liveFeed,
    name: 'inspector actors',
    summary: 'Follow a range of rows of the supervision tree.',
    parameters: {
      node: param.option(param.nodeName('only this node')),
      search: param.option(param.text('part of a path or definition name')),
      status: param.option(param.choice('only this status', actorStatuses)),
      sort: param.option(param.choice('sort key, largest first', actorSortKeys)),
      collapsed: param.repeated(param.path('an actor whose descendants are hidden')),
      noInternals: param.flag("leave out the built-in apps' actors"),
      offset: param.optionOr(param.count('rows to skip', { min: 0, max: 2 ** 31 }), 0),
      limit: param.optionOr(param.count('rows', { min: 1, max: actorRowsMax }), 100),
    },
    async *run({ noInternals, ...query }, { node, signal }) {
      const hiddenRoots = noInternals ? await builtInDefinitions(node) : []
      yield* feed(actorWindow(node, { ...query, hiddenRoots }), signal)
    },
  }),
  defineCommand({
    ...liveFeed,
    name: 'inspector trace',
    summary: "Record an actor's next messages and all that they cause.",
    role: 'trace',
    parameters: { actor },
    async *run(input, { app, caller, node, signal }) {
      await app.authorize(caller, { action: 'trace', role: 'trace', resource: input.actor, input })
      yield* recordTraces(node, input.actor, signal)
    },
  }),
  defineCommand({
    ...read,
    name: 'inspector actor',
    summary: "Show an actor's root, location and counters.",
    parameters: { actor },
    async run(input, { node }) {
      const found = await node.admin.actor(input.actor)
      if (found === undefined) throw actorUnknown(node, input.actor)
      return found
    },
  }),
  defineCommand({
    ...read,
    name: 'inspector indexes',
    summary: 'List the entity types that have an index, and all durable ones.',
    async run(_input, { node }) {
      const builtIn = await builtInDefinitions(node)
      return {
        types: entityTypes(node, ({ spec }) => spec.index !== undefined),
        revertible: revertibleTypes(node),
        durable: entityTypes(node, ({ isDurable }) => isDurable).toSorted(
          (a, b) => Number(builtIn.includes(a)) - Number(builtIn.includes(b)),
        ),
      }
    },
  }),
  defineCommand({
    ...read,
    name: 'inspector entities',
    summary: 'List a page of the stored entities of a type.',
    parameters: {
      type: param.text('entity type'),
      prefix: param.option(param.text('start of the key')),
      after: param.option(param.text('cursor')),
    },
    run: (input, { node }) => listEntities(node, input),
  }),
  defineCommand({
    ...read,
    name: 'inspector entity',
    summary: "Show an entity's durable timers and unacknowledged messages.",
    parameters: { actor },
    async run(input, { app, caller, node }) {
      await app.authorize(caller, { action: 'state', role: 'view', resource: input.actor, input })
      return await entityDetails(node, input.actor)
    },
  }),
  defineCommand({
    ...read,
    name: 'inspector schema',
    summary: "Show the schema of a message's payload.",
    parameters: { definition: param.text('definition name'), message: param.text('message name') },
    run: ({ definition, message }, { node }) => payloadSchema(node, definition, message),
  }),
  defineCommand({
    ...read,
    name: 'inspector health',
    summary: 'Show the failing and slowest operations, and the busiest callers and actors.',
    async run(_input, { app, node }: Context): Promise<AppHealth> {
      const { latency } = app.state
      const [load, { slowest }] = await Promise.all([
        busiest(node),
        latency.read({ range: 0, definition: undefined, internals: false }),
      ])
      return { ...load, failing: latency.failures.read(), slowest: slowest.slice(0, busiestRows) }
    },
  }),
  defineCommand({
    ...read,
    name: 'inspector logs',
    summary: 'Show the recent logs and errors of all nodes.',
    parameters: {
      path: param.option(param.text('only this actor, run or entity type')),
      caller: param.option(param.text('only this caller')),
      trace: param.option(param.text('only this trace id')),
      line: param.option(param.text('only errors from this line')),
      search: param.option(param.text('part of the text')),
      level: param.option(param.choice('lowest level', ['debug', 'info', 'warn', 'error'] as const)),
    },
    async run(filter, { app, caller }: Context): Promise<LogView> {
      const { entries, groups, incomplete } = await app.state.log.read(filter)
      // A policy that hides an actor's state also hides the entries about it, which can quote that state.
      const hidden = new Set<string>()
      for (const path of new Set([...entries, ...groups.flatMap(({ last }) => last ?? [])].flatMap(pathsOf)))
        await app
          .authorize(caller, { action: 'state', role: 'view', resource: path, input: { actor: path } })
          .catch(() => hidden.add(path))
      const isHidden = (entry: LogEntry): boolean => pathsOf(entry).some((path) => hidden.has(path))
      return {
        entries: entries.filter((entry) => !isHidden(entry)),
        groups: Array.from(groups, (group) =>
          group.last !== null && isHidden(group.last) ? { ...group, last: null } : group,
        ),
        incomplete,
      }
    },
  }),
  defineCommand({
    ...read,
    name: 'inspector journal',
    summary: 'List the durable actors of all nodes.',
    parameters: { glob: param.option(param.text('path pattern')) },
    run: ({ glob }, { node }) => durableActors(node, glob),
  }),
  defineCommand({
    ...read,
    name: 'inspector replay',
    summary: "Show an actor's state after each record of a range.",
    parameters: { actor, from: seq, to: seq },
    async run(input, { app, caller, node, signal }) {
      // A policy that hides an actor's history from the console hides it here too.
      await app.authorize(caller, { action: 'replay', role: 'view', resource: input.actor, input })
      return await replayRange(node, input, signal)
    },
  }),
]

export const inspectorApp: App = defineApp({
  name: 'inspector',
  summary: 'Show the cluster in a browser.',
  start(app): State {
    const timeline = new Timeline(app.node)
    const latency = new LatencyMonitor(app.node, timeline)
    app.upkeep(latencySampleMs, 'sample the latency histograms', latency.sample)
    // The first reading is the baseline of the nodes that are already running.
    latency
      .sample()
      .catch((error: unknown) => app.log.warn(`Cannot sample the latency histograms: ${String(error)}`))
    const readPlaces = shared(() =>
      actorPlaces(
        app.node,
        entityTypes(app.node, () => true),
      ),
    )
    return {
      readPlaces,
      readCluster: monitorCluster(app.node, timeline),
      timeline,
      latency,
      log: new ClusterLog(app),
    }
  },
  async stop({ state }) {
    state.timeline.close()
    await state.log.close()
  },
  erase: (erased, { state }) => state.log.erase(erased),
  commands,
  routes: webRoutes,
})
