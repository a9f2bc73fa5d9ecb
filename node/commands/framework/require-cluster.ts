// Guard for commands that require a cluster.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { CommandNode } from './context.ts'

/** @param attempt the command name @throws {Fault} `cluster-missing` */
export function requireCluster(
  { name, cluster }: Pick<CommandNode, 'name' | 'cluster'>,
  attempt: string,
): Cluster {
  if (cluster !== undefined) return cluster
  throw new Fault('cluster-missing', `Cannot run "${attempt}": node "${name}" is not in a cluster`, {
    hint: 'Start it with --cluster FOLDER, or start a local cluster with "troupe up --nodes 3".',
  })
}
