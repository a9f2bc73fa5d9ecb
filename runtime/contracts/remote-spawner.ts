// Interface for spawning children on other nodes. Only clustered nodes have one.
import type { ClusterPlace } from '../actor.ts'
import type { ChildOptions, DirectiveRule } from '../supervision.ts'

/** Serializable description of a root owned by an actor on another node. */
export interface RemoteChild {
  readonly path: string
  readonly definition: string
  readonly version: number
  readonly args: readonly unknown[]
  readonly place: ClusterPlace
  readonly options: Pick<ChildOptions, 'shutdownMs'> & { readonly directives?: readonly DirectiveRule[] }
}

export interface RemoteSpawner {
  /**
   * Starts the child and waits for its start. A previous instance with the same owner is terminated first.
   * @param owner path of the local actor whose termination also terminates the child
   * @throws {Fault} those of `node.spawn`
   */
  start(child: RemoteChild, owner: string): Promise<void>
}
