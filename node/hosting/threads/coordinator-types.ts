// Dependency and request types of the thread coordinator.
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { ChildOptions } from '../../../runtime/definitions/supervision.ts'
import type { Definitions } from '../../platform/modules/definitions.ts'
import type { EntityManager } from '../entities/entity-manager.ts'
import type { MoveStep } from '../root-moves/thread/mover.ts'
import type { NodeLog } from '../../platform/logging/node-log.ts'
import type { OnLoss } from '../../../runtime/cluster/state/home.ts'
import type { PlaceRequest } from '../thread-placement/place.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { Threads } from '../../../runtime/contracts/threads.ts'
import type { VisitPolicy } from '../visits/visit-policy.ts'

export interface ThreadCoordinatorDeps {
  readonly name: string
  readonly runtime: Runtime
  readonly definitions: Definitions
  readonly threads: Threads
  readonly log?: NodeLog
  readonly strict: boolean
  readonly latencies?: boolean | undefined
  readonly threadStallMs?: number | undefined
  readonly threadHeapMiBMax?: number | undefined
  readonly failpoint?: ((thread: number, step: MoveStep, rootPath: string) => void) | undefined
  readonly entities: EntityManager
  readonly visitPolicy?: VisitPolicy | undefined
  /** Whether workers may run actors only while the node holds a lease. */
  readonly isLeased?: boolean | undefined
}

export interface RootRequest {
  readonly definition: ActorDefinition
  /** Undefined to generate a name. */
  readonly name: string | undefined
  /** Replaces the name that would be generated. */
  readonly generated?: { readonly path: string; readonly number: number } | undefined
  readonly wish: PlaceRequest
  readonly options: ChildOptions
  readonly args: readonly unknown[]
  /** Cluster only: the policy for the loss of this node. */
  readonly onLoss?: OnLoss | undefined
  /** Cluster only: spawning an existing root returns that root. */
  readonly isSingleton?: boolean | undefined
  /** Path of a remote actor whose end stops this root. */
  readonly owner?: string | undefined
}
