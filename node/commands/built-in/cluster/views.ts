// views: shows the membership history.
import { requireCluster } from '../../framework/require-cluster.ts'
import { count, optionOr } from '../../framework/parameters.ts'
import { decisionsMax } from '../../../../runtime/cluster/state/decision.ts'
import { departureView } from './departure-view.ts'
import { eventView } from '../../framework/format/event-view.ts'
import { defineCommand } from '../../framework/define.ts'
import { nodeEventKinds } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { DepartureView } from './departure-view.ts'
import type { EventView } from '../../framework/format/event-view.ts'
import type { Command } from '../../framework/define.ts'

export interface ViewsInput {
  readonly limit: number
}

export interface Views {
  readonly cluster: string
  readonly view: number
  /** Recent departures, oldest first; identical on all nodes. */
  readonly ended: readonly DepartureView[]
  /** Recent membership events seen by this node, oldest first. */
  readonly events: readonly EventView[]
}

const viewsDefault = 20

export const views: Command<ViewsInput, Views> = defineCommand({
  name: 'views',
  summary: 'Show the membership history: recent departures with their reasons, and events seen by this node.',
  details: `The cluster retains the last ${decisionsMax} departures with their evidence. Use "why NODE" for details.`,
  risk: 'low',
  role: 'view',
  parameters: {
    limit: optionOr(
      count(`maximum number of departures and events; default ${viewsDefault}`, { min: 1, max: 1_000 }),
      viewsDefault,
    ),
  },
  examples: ['views', 'views --limit 100'],
  view: async () => (await import('./views.view.ts')).views,
  run({ limit }, { node }) {
    const { facts, id } = requireCluster(node, 'views')
    const events = node.runtime.host.events
      .recent()
      .filter(({ kind }) => nodeEventKinds.some((each) => each === kind))
    return {
      cluster: id,
      view: facts.view,
      ended: facts
        .ended()
        .slice(-limit)
        .map((ended) => departureView(facts, ended)),
      events: [...events].slice(-limit).map((event) => eventView(node, event)),
    }
  },
})
