// The registry of console commands, in help order.
import {
  ask,
  definitions,
  kill,
  load,
  restart,
  resume,
  spawn,
  stop,
  suspend,
  tell,
  watch,
} from './views/actors.ts'
import { audit } from './views/inspect/audit.ts'
import { cluster } from './views/cluster/status.ts'
import { dead } from './views/inspect/dead.ts'
import { clusterRebalance, clusterRollback, clusterSpread } from './views/placement/node-moves.ts'
import { clusterUpgrade } from './views/cluster/cluster-upgrade.ts'
import { drain } from './views/cluster/drain.ts'
import { entities } from './views/inspect/entities.ts'
import { events } from './views/journal/events.ts'
import { exit } from './shell/exit.ts'
import { help } from './shell/help.ts'
import { homes } from './views/cluster/homes.ts'
import { info } from './views/inspect/info.ts'
import { journalCompact } from './views/journal/compact.ts'
import { journalExport } from './views/journal/export.ts'
import { journalImport } from './views/journal/import.ts'
import { journalLs } from './views/journal/ls.ts'
import { journalShow } from './views/journal/show.ts'
import { journalVerify } from './views/journal/verify.ts'
import { ls } from './views/inspect/ls.ts'
import { mailbox } from './views/inspect/mailbox.ts'
import { filter, filterBlock, filterUnblock } from './views/cluster/packet-filter.ts'
import { reroute, routes } from './views/cluster/routes.ts'
import { acceptLoss } from './views/cluster/accept-loss.ts'
import { mirrors } from './views/cluster/mirrors.ts'
import { move } from './views/placement/move.ts'
import { nodes } from './views/cluster/nodes.ts'
import { projections } from './views/journal/projections.ts'
import { rebalance, spread } from './views/placement/balance.ts'
import { replay } from './views/journal/replay.ts'
import { run } from './shell/run.ts'
import { simulate } from './views/cluster/simulate-partition.ts'
import { state } from './views/inspect/state.ts'
import { tail } from './views/inspect/tail.ts'
import { threads } from './views/inspect/threads.ts'
import { top } from './views/inspect/top.ts'
import { trace } from './views/inspect/trace.ts'
import { tree } from './views/inspect/tree.ts'
import { views } from './views/cluster/views.ts'
import { why } from './views/inspect/why.ts'
import type { AnyCommand } from './command.ts'

export const commands: readonly AnyCommand[] = [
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
  acceptLoss,
  drain,
  definitions,
  entities,
  load,
  run,
  help,
  exit,
]
