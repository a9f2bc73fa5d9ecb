// Declares the healing app: a supervised monitor and loop on every node, and one store.
import { defineApp } from 'troupe'
import { metric } from '../shared/metric.ts'
import { startHeartbeat } from './alerts/heartbeat.ts'
import { OutageWatch } from './alerts/outage-watch.ts'
import { controlCommands } from './commands/control.ts'
import { healthCommands } from './commands/health.ts'
import { incidentCommands } from './commands/incidents.ts'
import { knowledgeCommands } from './commands/knowledge.ts'
import { messageCommands } from './commands/messages.ts'
import { silenceCommands } from './commands/silences.ts'
import { configTable } from './config.ts'
import { addActorActions } from './execute/actor-actions.ts'
import { runStep } from './execute/executor.ts'
import { addGuardActions } from './execute/guard-actions.ts'
import { addNodeActions } from './execute/node-actions.ts'
import { addServiceActions } from './execute/service-actions.ts'
import { eraseMessages } from './execute/set-aside.ts'
import { addUpgradeAction } from './execute/upgrade.ts'
import { messagePayload } from './knowledge/message-payload.ts'
import { store, storePath } from './knowledge/store.ts'
import { loopWorker } from './loop-worker.ts'
import { monitor } from './monitor/monitor.ts'
import { nodeActor, nodesPath, pathOfName, refuseStageMove, stages, supervised } from './node-actor.ts'
import { budgetUsed } from './plan/policy.ts'
import { createProvider } from './providers/registry.ts'
import { Service } from './service.ts'
import type { App, AppMetric } from 'troupe'
import type { StepRequest } from './execute/executor.ts'

export const app: App = defineApp({
  name: 'healing',
  summary: 'Detect, diagnose and repair problems within voted limits.',
  requires: ['ledger', 'governance'],
  actors: [monitor, loopWorker, ...Object.values(stages)],
  entities: [messagePayload],
  // The store waits on the main thread, where no faulty worker can block it, until the loop has its own thread.
  singletons: { [storePath]: { definition: store, place: 'main', ...supervised } },
  perNode: { [nodesPath]: { definition: nodeActor, place: 'main' } },
  config: configTable,
  async start(context): Promise<Service> {
    const service = new Service(context)
    for (const add of [addActorActions, addGuardActions, addNodeActions, addServiceActions, addUpgradeAction])
      add(service)
    service.peers.provide('step', (request: StepRequest, signal) => runStep(service, request, signal))
    if (context.config.provider !== undefined)
      service.provider = await createProvider(context.config.provider, context)
    const outages = new OutageWatch(service)
    outages.start()
    startHeartbeat(service, outages)
    return service
  },
  stop: ({ state }) => state.provider?.close?.(),
  erase: ({ path, isSubtree }, { state }) => eraseMessages(state, path, isSubtree),
  pathOf: (name, { state }) => pathOfName(name, state),
  move: refuseStageMove,
  commands: [
    ...healthCommands,
    ...incidentCommands,
    ...controlCommands,
    ...knowledgeCommands,
    ...silenceCommands,
    ...messageCommands,
  ],
  metrics: ({ state }) => metricsOf(state),
  pages: [
    { id: 'incidents', title: 'Incidents', role: 'view', icon: 'M12 3l10 18H2zM12 10v5M12 18h.01' },
    { id: 'health', title: 'Health', role: 'view', icon: 'M12 21C-3 11 6-1 12 7c6-8 15 4 0 14' },
  ],
})

/** Only the leader reports the cluster's figures, so that they can be summed. */
async function metricsOf(service: Service): Promise<AppMetric[]> {
  const help = 'Failed steps of the healing loop, such as undelivered alerts.'
  const errors = metric('healing_errors_total', help, service.errorCount)
  if (!service.isLeader) return [errors]
  const { open, budget } = await service.store.view()
  const used = budgetUsed(await service.store.ref.ask('attempts'), service.app.clock.wall())
  const count = (wanted: string): number => open.filter(({ status }) => status === wanted).length
  return [
    errors,
    metric(
      'healing_open_incidents',
      'Incidents that are neither closed nor dismissed.',
      open.length - count('dismissed'),
    ),
    metric(
      'healing_waiting_incidents',
      'Incidents that need an operator or a vote.',
      count('escalated') + count('voting'),
    ),
    metric(
      'healing_budget_remaining',
      'Low-risk actions that may still run without a vote.',
      Math.max(0, budget - used),
    ),
  ]
}
