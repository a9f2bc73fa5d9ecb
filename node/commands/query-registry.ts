// The statistics queries that threads and nodes answer.
import { actorsProbe, nodeActors } from './admin/statistics/actor-scan.ts'
import { nodeOutline, outlineProbe } from './admin/statistics/actor-outline.ts'
import { countersProbe, nodeStatistics } from './admin/statistics/node-statistics.ts'
import { nodeRollbackCheck } from './built-in/cluster/releases/rollback-check.ts'
import { nodeEntityOutcomes } from './built-in/cluster/releases/entity-outcomes.ts'
import { hotspotsProbe } from './admin/statistics/hotspots.ts'
import { latenciesProbe, nodeLatencies } from './admin/statistics/latencies.ts'
import { nodeRecentEvents, recentEventsProbe } from './admin/statistics/recent-events.ts'
import { nodeJournalActors, nodeReplay, replayProbe } from './built-in/journal/journal-actors.ts'
import { nodeSpans, spansProbe } from './admin/tracing/spans.ts'
import { guardsProbe } from './admin/repair/guards.ts'
import { profileProbe } from './admin/repair/profile.ts'
import { runningMessageProbe } from './admin/repair/running-message.ts'
import { keepTasksProbe, nodeKeepTasks } from './admin/repair/keep-tasks.ts'
import { endHungProbe, nodeEndHung } from './admin/repair/hung-handlers.ts'
import { nodePrepared, preparedProbe } from './admin/statistics/prepared-transactions.ts'
import { loadProbe, nodeLoad } from './admin/statistics/load.ts'
import { endItemProbe } from './admin/repair/hung-items.ts'
import { nodeTypePaths } from './built-in/entities/type-paths.ts'
import { nodeDeletedRecords, nodeRemnants, remnantsProbe } from './built-in/entities/erase-remnants.ts'
import type { AnyProbe } from './framework/dispatch/probe.ts'
import type { NodeQuery } from './admin/statistics/node-query.ts'

export const statisticsProbes: readonly AnyProbe[] = [
  actorsProbe,
  countersProbe,
  endHungProbe,
  endItemProbe,
  guardsProbe,
  hotspotsProbe,
  keepTasksProbe,
  outlineProbe,
  preparedProbe,
  profileProbe,
  runningMessageProbe,
  latenciesProbe,
  loadProbe,
  recentEventsProbe,
  remnantsProbe,
  replayProbe,
  spansProbe,
]

export const nodeQueries: readonly NodeQuery<unknown>[] = [
  nodeActors,
  nodeDeletedRecords,
  nodeEndHung,
  nodeTypePaths,
  nodeEntityOutcomes,
  nodeKeepTasks,
  nodeLatencies,
  nodeLoad,
  nodeOutline,
  nodePrepared,
  nodeRollbackCheck,
  nodeStatistics,
  nodeRecentEvents,
  nodeJournalActors,
  nodeRemnants,
  nodeReplay,
  nodeSpans,
]
