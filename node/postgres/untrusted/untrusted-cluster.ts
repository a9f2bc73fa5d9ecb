// Joins a PostgreSQL cluster as an untrusted node, through its trusted nodes.
import { Cluster } from '../../cluster/cluster.ts'
import { PostgresCouncil } from '../council/postgres-council.ts'
import { RemoteBackend } from './remote-backend.ts'
import type { ClusterDeps } from '../../cluster/cluster-deps.ts'

/** Resolves once the node is a member and up. @throws {Fault} those of `Cluster.open` */
export function openUntrustedCluster(deps: ClusterDeps): Promise<Cluster> {
  return Cluster.open({
    ...deps,
    async openCouncil(machine, peers) {
      const backend = new RemoteBackend({ ...deps, peers })
      return PostgresCouncil.follow({
        backend,
        clock: deps.clock,
        machine,
        peer: deps.transport.peer,
        receive: (from, bytes) => backend.receive(from, bytes),
      })
    },
  })
}
