// The statistics queries that threads and nodes answer.
import { actorsProbe, nodeActors } from './actor-scan.ts'
import { nodeOutline, outlineProbe } from './actor-outline.ts'
import { countersProbe, nodeStatistics } from './node-statistics.ts'
import { nodeRollbackCheck } from './rollback-check.ts'
import { nodeEntityOutcomes } from './entity-outcomes.ts'
import { hotspotsProbe } from './hotspots.ts'
import { latenciesProbe, nodeLatencies } from './latencies.ts'
import { nodeRecentEvents, recentEventsProbe } from './recent-events.ts'
import { nodeJournalActors, nodeReplay, replayProbe } from './journal-actors.ts'
import { nodeSpans, spansProbe } from './spans.ts'
import { guardsProbe } from '../repair/guards.ts'
import { profileProbe } from '../repair/profile.ts'
import { runningMessageProbe } from '../repair/running-message.ts'
import { keepTasksProbe, nodeKeepTasks } from '../repair/keep-tasks.ts'
import { endHungProbe, nodeEndHung } from '../repair/hung-handlers.ts'
import { nodePrepared, preparedProbe } from './prepared-transactions.ts'
import { loadProbe, nodeLoad } from './load.ts'
import { endItemProbe } from '../repair/hung-items.ts'
import { nodeTypePaths } from '../journal/type-paths.ts'
import type { AnyProbe } from '../probes/probe.ts'
import type { NodeQuery } from './node-query.ts'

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
  replayProbe,
  spansProbe,
]

export const nodeQueries: readonly NodeQuery<unknown>[] = [
  nodeActors,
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
  nodeReplay,
  nodeSpans,
]
