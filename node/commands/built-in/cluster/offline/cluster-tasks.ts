// The subcommands of `troupe cluster`.
import { clusterRecover } from './cluster-recover.ts'
import { clusterShow } from './cluster-show.ts'
import { clusterInit, clusterJoin, clusterRevoke, clusterRotate, clusterToken } from './cluster-trust.ts'
import type { Command } from '../../../framework/define.ts'

export const clusterTasks: readonly Command[] = [
  clusterInit,
  clusterToken,
  clusterJoin,
  clusterRevoke,
  clusterRotate,
  clusterRecover,
  clusterShow,
]
