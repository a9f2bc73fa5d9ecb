// The built-in commands that run on a node, in help order.
import { ask } from './actors/ask.ts'
import { audit } from './inspect/audit.ts'
import { cluster } from './cluster/status.ts'
import { dead } from './inspect/dead.ts'
import { definitions } from './actors/definitions.ts'
import { clusterRebalance } from './cluster/cluster-rebalance.ts'
import { clusterRollback } from './cluster/cluster-rollback.ts'
import { clusterSpread } from './cluster/cluster-spread.ts'
import { clusterUpgrade } from './cluster/cluster-upgrade.ts'
import { drain } from './cluster/drain.ts'
import { erase } from './journal/erase.ts'
import { events } from './journal/events.ts'
import { entities } from './inspect/entities.ts'
import { filter, filterBlock, filterUnblock } from './cluster/packet-filter.ts'
import { homes } from './cluster/homes.ts'
import { info } from './inspect/info.ts'
import { journalCompact } from './journal/compact.ts'
import { journalExport } from './journal/export.ts'
import { journalImport } from './journal/import.ts'
import { journalLs } from './journal/ls.ts'
import { journalShow } from './journal/show.ts'
import { journalVerify } from './journal/verify.ts'
import { kill } from './actors/kill.ts'
import { load } from './actors/load.ts'
import { ls } from './inspect/ls.ts'
import { mailbox } from './inspect/mailbox.ts'
import { clusterFinalize } from './cluster/cluster-finalize.ts'
import { acceptLoss } from './cluster/accept-loss.ts'
import { mirrors } from './cluster/mirrors.ts'
import { move } from './placement/move.ts'
import { nodes } from './cluster/nodes.ts'
import { projections } from './journal/projections.ts'
import { query } from './inspect/query.ts'
import { rebalance } from './placement/rebalance.ts'
import { replay } from './journal/replay.ts'
import { restart } from './actors/restart.ts'
import { resume } from './actors/resume.ts'
import { reroute } from './cluster/reroute.ts'
import { routes } from './cluster/routes.ts'
import { simulate } from './cluster/simulate-partition.ts'
import { spawn } from './actors/spawn.ts'
import { spread } from './placement/spread.ts'
import { state } from './inspect/state.ts'
import { stop } from './actors/stop.ts'
import { suspend } from './actors/suspend.ts'
import { tail } from './inspect/tail.ts'
import { tell } from './actors/tell.ts'
import { threads } from './inspect/threads.ts'
import { top } from './inspect/top.ts'
import { trace } from './inspect/trace.ts'
import { tree } from './inspect/tree.ts'
import { views } from './cluster/views.ts'
import { watch } from './actors/watch.ts'
import { why } from './inspect/why.ts'
import { scheduleLs, workflowCounts, workflowLs } from './workflows/list.ts'
import { workflowActions, workflowShow } from './workflows/actions.ts'
import { stuckActions, stuckLs } from './repair/stuck.ts'
import { exportStates } from './journal/export-states.ts'
import { migrate } from './journal/migrate.ts'
import type { Command } from './define.ts'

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
  exportStates,
  migrate,
  stuckLs,
  ...stuckActions,
  load,
]
