// The inspector as an app: its live feeds and its web pages.
import * as param from '../apps/param.ts'
import { actorSortKeys } from '../admin/api/statistics.ts'
import { actorStatuses } from '../../runtime/diagnostics/inspect.ts'
import { actorWindow } from './actor-window.ts'
import { defineApp } from '../apps/app.ts'
import { defineCommand } from '../apps/app-command.ts'
import { feed } from './feed.ts'
import { monitorCluster } from './cluster-monitor.ts'
import { Timeline } from './timeline.ts'
import { webRoutes } from './web-routes.ts'
import type { App } from '../apps/app.ts'
import type { AppCommandContext } from '../apps/app-command.ts'
import type { ClusterView } from './cluster-monitor.ts'

/** Rows of the actor tree in one inspector feed. */
const actorRowsMax = 500

interface State {
  readonly readCluster: () => Promise<ClusterView>
  readonly timeline: Timeline
}

type Context = AppCommandContext<unknown, State>

const liveFeed = { role: 'view', answers: 'stream', isHidden: true } as const

const commands = [
  defineCommand({
    ...liveFeed,
    name: 'inspector cluster',
    summary: 'Follow the statistics of all nodes.',
    run: (_input, { app, signal }: Context) => feed(app.state.readCluster, signal),
  }),
  defineCommand({
    ...liveFeed,
    name: 'inspector timeline',
    summary: 'Follow failures, failovers and moves.',
    run: (_input, { app, signal }: Context) => feed(app.state.timeline.read, signal),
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
      offset: param.optionOr(param.count('rows to skip', { min: 0, max: 2 ** 31 }), 0),
      limit: param.optionOr(param.count('rows', { min: 1, max: actorRowsMax }), 100),
    },
    run: (query, { node, signal }) => feed(actorWindow(node, query), signal),
  }),
]

export const inspectorApp: App = defineApp({
  name: 'inspector',
  summary: 'Show the cluster in a browser.',
  start: ({ node }): State => ({ readCluster: monitorCluster(node), timeline: new Timeline(node) }),
  stop: ({ state }) => state.timeline.close(),
  commands,
  routes: webRoutes,
})
