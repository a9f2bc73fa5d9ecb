// Reports the shards and stopped actors that lack their copies, and what restores them.
import { inSyncMembers } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { stoppedRootsOf } from '../../../runtime/cluster/state/replicas/stopped-roots.ts'
import { acceptLossCommands } from '../../hosting/thread-rpc/unavailable.ts'
import { findMissingData } from '../../stores/backup/missing-data.ts'
import { problem, warning } from './finding.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Finding } from './finding.ts'
import type { Node } from '../../node.ts'

const namedRootsMax = 5

export function* copyFindings({ cluster }: Node): Generator<Finding> {
  if (cluster?.mirrors === undefined) return
  const { facts } = cluster
  const { shards, unavailable, unprotected, stopped } = cluster.mirrors.copies.measure()
  if (unavailable > 0)
    yield problem(
      'copies',
      `${unavailable} shards have no whole live copy, so their entities are unavailable`,
      missingDataHint(facts),
    )
  if (unprotected > 0)
    yield problem(
      'copies',
      `${unprotected} shards have stayed on one disk`,
      'Start or add a node. "mirrors" shows the progress of the copies.',
    )
  if (stopped === undefined) return
  if (stopped.unavailable > 0)
    yield problem(
      'copies',
      `${stopped.unavailable} stopped actors have no whole live copy, so they cannot start: ${unavailableRoots(facts)}`,
      missingDataHint(facts),
    )
  if (stopped.unprotected > 0)
    yield problem(
      'copies',
      `${stopped.unprotected} stopped actors have stayed on one disk`,
      'Start or add a node.',
    )
  const undecided = (shards[0] ?? 0) - unavailable + (stopped.roots[0] ?? 0) - stopped.unavailable
  if (undecided > 0)
    yield warning(
      'copies',
      `the count is not finished: ${undecided} shards and stopped actors have no whole live copy yet`,
      'That is normal just after a start, restore or failover. Run "doctor" again in ten seconds.',
    )
}

function unavailableRoots(facts: ClusterFacts): string {
  const roots = stoppedRootsOf(facts)
    .filter((key) => inSyncMembers(facts, facts.replicas(key)).length === 0)
    .take(namedRootsMax + 1)
    .toArray()
  return roots.map((key, index) => (index < namedRootsMax ? key : '…')).join(', ')
}

function missingDataHint(facts: ClusterFacts): string {
  const awaited = findMissingData(facts).map(({ node }) => node)
  const absent = awaited.filter((node) => facts.replicaMember(node) === undefined)
  if (awaited.length === 0) return 'Wait: their copies are being merged.'
  if (absent.length === 0)
    return `The journals of ${awaited.join(', ')} are outdated. If you have no newer ones, run ${acceptLossCommands(awaited)}.`
  return `They wait for the journals of ${absent.join(', ')}. Start those nodes. If a disk is lost, start a node of the same name with the journal from your backup, and only then run ${acceptLossCommands(absent)}.`
}
