// Joins a PostgreSQL cluster as an untrusted node, through its trusted nodes.
import { invariant } from '../../../../runtime/base/invariant.ts'
import { Cluster } from '../../../cluster/cluster.ts'
import { sharedJournalTransfer } from '../../../cluster/moves/journal-transfer.ts'
import { PostgresCouncil } from '../council/postgres-council.ts'
import { RemoteBackend } from './remote-backend.ts'
import { RemoteJournal } from './remote-journal.ts'
import type { ClusterDeps } from '../../../cluster/cluster-deps.ts'

/** Resolves once the node is a member and up. @throws {Fault} those of `Cluster.open` */
export async function openUntrustedCluster(deps: ClusterDeps): Promise<Cluster> {
  const journal = deps.runtime.host.durability?.journal
  invariant(
    journal instanceof RemoteJournal,
    'An untrusted node of a PostgreSQL cluster has a journal of its own',
  )
  const cluster = await Cluster.open({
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
  journal.attach({ cluster })
  cluster.moves.journalTransfer = sharedJournalTransfer
  return cluster
}
