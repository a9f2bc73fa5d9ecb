// Interface for spawning children on other nodes. Only clustered nodes have one.
import type { FaultRecord } from '../faults/fault.ts'
import type { Exit } from '../protocol/exit.ts'
import type { ClusterPlace } from '../definitions/actor.ts'
import type { RespawnOptions, Directive, DirectiveRule } from '../definitions/supervision.ts'

/** Serializable description of a root owned by an actor on another node. */
export interface RemoteChild {
  readonly path: string
  readonly definition: string
  readonly version: number
  readonly args: readonly unknown[]
  readonly place: ClusterPlace
  readonly options: Pick<RespawnOptions, 'shutdownMs' | 'remoteParent' | 'hasRun'> & {
    readonly directives?: readonly DirectiveRule[]
  }
}

export interface RemoteSpawner {
  /**
   * Starts the child and waits for its start. A previous instance with the same owner is terminated first.
   * @param owner path of the local actor whose termination also terminates the child
   * @throws {Fault} those of `node.spawn`
   */
  start(child: RemoteChild, owner: string): Promise<void>
}

/** A proxy's order to its child. It bypasses the mailbox, which waits for the next incarnation. */
export const childOrderName = '$supervise'

export interface ChildOrder {
  /** `report` only requests the result. */
  readonly type: 'halt' | 'start' | 'report'
  readonly proxy: string
}

/** The reply to an order. A child that cannot follow it replies with nothing. */
export interface OrderResult {
  readonly restarts: number
  /** Part of its tree has yet to start. */
  readonly isUnready?: boolean
  readonly startFault?: FaultRecord | undefined
}

/** The payload of `failed`, which a halted child sends to its proxy. */
export interface ChildFailure {
  /** Identifies the incarnation. */
  readonly restarts: number
  readonly exit: Exit
  readonly directive: Directive
}
