// The actor that stands for a member. It starts when it is first addressed, and ends with its node.
//
// Its path is that of an anonymous root with a number that is never given out. No user can take such a name, and other
// nodes find it without an entry in the council's state.
import { compiled, defineActor } from '../../../runtime/definitions/definition.ts'
import { nodeActorName, nodeActorPath } from '../../hosting/directory/spawn-request.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { ClusterDeps } from '../cluster-deps.ts'

export interface NodeActorStatus extends Pick<Member, 'name' | 'kind' | 'status' | 'labels'> {
  /** The named roots that the node hosts. */
  readonly roots: number
}

interface NodeActorContext {
  readonly facts: ClusterFacts
  readonly member: number
  readonly isLeaving: boolean
}

/** Has the directory start this node's actor whenever a lookup or a watch misses it. */
export function offerNodeActor(cluster: NodeActorContext, { coordinator, name, runtime }: ClusterDeps): void {
  const ownPath = nodeActorPath(name)
  coordinator.directory.startOnDemand = (path) => {
    if (path !== ownPath || cluster.member === 0 || cluster.isLeaving) return
    if (coordinator.directory.homes.get(path) !== undefined) return
    const root = { definition: definitionFor(cluster), name: undefined, generated: { path, number: 0 } }
    coordinator
      .spawn({ ...root, wish: 'main', options: { restart: 'permanent' }, args: [], onLoss: 'stop' })
      .catch((fault: unknown) => runtime.host.events.emit('failed', { path }, fault))
  }
}

function definitionFor(cluster: NodeActorContext): ActorDefinition {
  const status = (): NodeActorStatus | undefined => {
    const member = cluster.facts.member(cluster.member)
    if (member === undefined) return undefined
    const roots = [...cluster.facts.homes()].filter((home) => home.member === member.number).length
    return { name: member.name, kind: member.kind, status: member.status, labels: [...member.labels], roots }
  }
  return compiled(defineActor(nodeActorName, { moves: false, on: { status } }))
}
