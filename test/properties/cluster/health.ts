// Health checks and diagnostics from each node's view of the cluster.
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import type { ClusterNode } from '../../../scenarios/testing/test-cluster.ts'

/** All nodes hold a lease and agree, and every root has a home. */
export function isHealthy(running: readonly ClusterNode[]): boolean {
  const [first] = running
  return running.every(({ cluster: own }) => {
    const { facts } = own
    return (
      own.mayAct &&
      own.takingOver === 0 &&
      facts.memberCount === running.length &&
      [...facts.members()].every(({ status }) => status === 'up') &&
      [...facts.homes()].every(({ member, isSettled }) => member !== 0 && isSettled) &&
      facts.view === first?.cluster.facts.view
    )
  })
}

/** The expected and actual owners. */
export function describeOwners(running: readonly ClusterNode[], path: string): string {
  const homes = running.map(({ name, node, cluster: own }) => {
    const entry = node.coordinator?.directory.homes.under(path)
    const { owner, from } = own.facts.shards()[shardOf(path)] ?? {}
    const home = own.facts.under(path)
    const said = path.startsWith('sprite')
      ? `${owner} from ${from}`
      : `${home?.member} ${home?.epoch} ${home?.isSettled}`
    return `${name}=${own.member}: ${said}, has ${entry?.state} in ${entry?.thread}`
  })
  return homes.join(' · ')
}

export function describeCluster(running: readonly ClusterNode[]): string {
  return JSON.stringify(
    running.map(({ name, cluster: own }) => ({
      name,
      member: own.member,
      mayAct: own.mayAct,
      takingOver: own.takingOver,
      role: own.councilClient.council.role,
      leader: own.councilClient.council.leader,
      term: own.councilClient.council.term,
      applied: own.councilClient.council.applied,
      voters: own.councilClient.council.voters,
      members: [...own.facts.members()].map(({ number, name: of, status }) => `${number} ${of} ${status}`),
      homes: [...own.facts.homes()].map(({ top, member, isSettled }) => `${top} ${member} ${isSettled}`),
    })),
  )
}
