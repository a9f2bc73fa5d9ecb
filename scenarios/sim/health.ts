// Checks that a simulated cluster has converged: members up, views equal, failovers complete, routes settled.
import { sickMemberOf } from '../../runtime/cluster/state/sick-member.ts'
import { voterIdOf } from '../../node/cluster/consensus/voter-id.ts'
import type { ClusterNode, TestCluster } from '../testing/test-cluster.ts'

export function isHealthy(cluster: TestCluster, nodeCount: number): boolean {
  return isConverged(cluster, nodeCount) && cluster.running.every((one) => blockedRoutes(one).length === 0)
}

/** Like `isHealthy`, but allows unsettled routes. */
export function isConverged({ running }: TestCluster, nodeCount: number): boolean {
  const [first] = running
  return (
    running.length === nodeCount && running.every((one) => isUp(one, nodeCount, first?.cluster.facts.view))
  )
}

function isUp(node: ClusterNode, nodeCount: number, view: number | undefined): boolean {
  const { facts, mayAct, takingOver, councilClient } = node.cluster
  const members = [...facts.members()]
  // A node that has drained itself waits out its probation, while the others serve everything.
  const sick = sickMemberOf(facts)
  return (
    mayAct &&
    node.cluster.health.status === (node.cluster.member === sick ? 'draining' : 'ok') &&
    takingOver === 0 &&
    facts.view === view &&
    facts.memberCount === nodeCount &&
    members.every(({ status, number }) => status === 'up' || number === sick) &&
    // A voter that is not a member reduces fault tolerance.
    councilClient.council.voters.every((voterId) =>
      members.some(({ peer }) => voterIdOf(peer) === voterId),
    ) &&
    [...facts.homes()].every(({ member, isSettled }) => member !== 0 && isSettled)
  )
}

/** Paths whose route is blocked in the node's main thread. Messages from its workers wait behind the same routes. */
function blockedRoutes({ node }: ClusterNode): string[] {
  return node.coordinator?.rootHost.endpoint.router.blocked ?? []
}

/** Diagnostics for an unhealthy cluster. */
export function describeCluster({ running }: TestCluster): string {
  return running
    .map((node) => {
      const { label, cluster } = node
      const { member, mayAct, takingOver, councilClient, facts } = cluster
      const { role, leader, term, applied } = councilClient.council
      const members = [...facts.members()].map(({ name, status }) => `${name} ${status}`).join(', ')
      const unsettled = [...facts.homes()].filter((home) => home.member === 0 || !home.isSettled).length
      const lease = mayAct ? 'has a lease' : 'has no lease'
      return (
        `${label} is member ${member}, ${lease}, takes over ${takingOver}, is ${role} in term ${term} under ` +
        `${leader}, applied ${applied}: ${members}; ${unsettled} homes unsettled, blocked routes to [${blockedRoutes(node).join(', ')}]`
      )
    })
    .join('; ')
}
