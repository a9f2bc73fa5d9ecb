// The built-in commands that run on a node, in help order.
import { ask } from './actors/ask.ts'
import { audit } from './dead-letters/audit.ts'
import { cluster } from './cluster/status.ts'
import { dead } from './dead-letters/dead.ts'
import { deadDiscard } from './dead-letters/discard.ts'
import { definitions } from './definitions/definitions.ts'
import { clusterRebalance } from './placement/cluster-rebalance.ts'
import { clusterRollback } from './cluster/releases/cluster-rollback.ts'
import { clusterSpread } from './placement/cluster-spread.ts'
import { clusterUpgrade } from './cluster/releases/cluster-upgrade.ts'
import { drain } from './cluster/drain.ts'
import { erase } from './entities/erase.ts'
import { events } from './journal/events.ts'
import { entities } from './entities/entities.ts'
import { filter, filterBlock, filterUnblock } from './filter/packet-filter.ts'
import { homes } from './cluster/homes.ts'
import { info } from './actors/inspect/info.ts'
import { journalCompact } from './journal/compact.ts'
import { journalExport } from './journal/export.ts'
import { journalImport } from './journal/import.ts'
import { journalLs } from './journal/ls.ts'
import { journalShow } from './journal/show.ts'
import { journalVerify } from './journal/verify.ts'
import { kill } from './actors/kill.ts'
import { load } from './definitions/load.ts'
import { ls } from './actors/inspect/ls.ts'
import { mailbox } from './actors/inspect/mailbox.ts'
import { clusterFinalize } from './cluster/releases/cluster-finalize.ts'
import { acceptLoss } from './mirrors/accept-loss.ts'
import { mirrors } from './mirrors/mirrors.ts'
import { move } from './placement/move.ts'
import { nodes } from './cluster/nodes.ts'
import { projections } from './projections/projections.ts'
import { query } from './entities/query.ts'
import { rebalance } from './placement/rebalance.ts'
import { replay } from './journal/replay.ts'
import { restart } from './actors/restart.ts'
import { resume } from './actors/resume.ts'
import { reroute } from './routes/reroute.ts'
import { routes } from './routes/routes.ts'
import { simulate } from './cluster/simulate-partition.ts'
import { spawn } from './actors/spawn.ts'
import { spread } from './placement/spread.ts'
import { state } from './actors/inspect/state.ts'
import { stop } from './actors/stop.ts'
import { suspend } from './actors/suspend.ts'
import { tail } from './actors/inspect/tail.ts'
import { tell } from './actors/tell.ts'
import { threads } from './threads/threads.ts'
import { top } from './actors/inspect/top.ts'
import { trace } from './actors/inspect/trace.ts'
import { tree } from './actors/inspect/tree.ts'
import { views } from './cluster/views.ts'
import { watch } from './actors/watch.ts'
import { why } from './actors/inspect/why.ts'
import { scheduleLs, workflowCounts, workflowLs } from './workflows/list.ts'
import { workflowActions, workflowShow } from './workflows/actions.ts'
import { stuckActions, stuckLs } from './stuck/stuck.ts'
import { exportStates } from './entities/export-states.ts'
import { sql } from './entities/sql.ts'
import { importStates } from './entities/import-states.ts'
import { migrate } from './entities/migrate.ts'
import { clusterShrink } from './cluster/cluster-shrink.ts'
import { scheduleActions } from './workflows/schedule-actions.ts'
import { tenantErase } from './tenants/erase.ts'
import { tenantExport } from './tenants/export.ts'
import type { Command } from '../framework/define.ts'

export const builtInCommands: readonly Command[] = [
  spawn,
  tell,
  ask,
  tree,
  ls,
  info,
  state,
  mailbox,
  why,
  watch,
  tail,
  trace,
  top,
  dead,
  deadDiscard,
  audit,
  events,
  projections,
  journalLs,
  journalShow,
  journalVerify,
  journalExport,
  journalImport,
  journalCompact,
  erase,
  replay,
  stop,
  kill,
  restart,
  suspend,
  resume,
  threads,
  move,
  spread,
  rebalance,
  nodes,
  cluster,
  simulate,
  clusterRebalance,
  clusterSpread,
  clusterUpgrade,
  clusterRollback,
  views,
  homes,
  mirrors,
  routes,
  reroute,
  filter,
  filterBlock,
  filterUnblock,
  clusterFinalize,
  clusterShrink,
  acceptLoss,
  drain,
  definitions,
  entities,
  query,
  workflowLs,
  workflowCounts,
  workflowShow,
  ...workflowActions,
  scheduleLs,
  ...scheduleActions,
  sql,
  exportStates,
  tenantExport,
  tenantErase,
  importStates,
  migrate,
  stuckLs,
  ...stuckActions,
  load,
]
