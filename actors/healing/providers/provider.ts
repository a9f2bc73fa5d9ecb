// The interface through which nodes are added, removed and upgraded.
export interface ManagedNode {
  /** Its name as a cluster member. */
  readonly name: string
  readonly release: string
  readonly isRunning: boolean
  /** It is not running yet, and the platform will start it with `release` without a further call. An action waits for it. */
  readonly isStarting?: boolean
  /** Changes whenever the node is replaced, like a pod's UID. A resumed restart uses it to recognize the replacement. */
  readonly instance?: string | undefined
  /** Whether the platform sends it traffic, if the platform decides that. An action waits for it. */
  readonly isReady?: boolean
}

export interface RestartRequest {
  /** Makes it an upgrade or a rollback, which does nothing if the node is running or starting with this release. */
  readonly release?: string | undefined
  /** The instance to replace. The call does nothing if another one is running or starting. */
  readonly instance?: string | undefined
}

/** The caller drains nodes and waits for them to join. It may repeat a call after a failover. */
export interface NodeProvider {
  /** The nodes that may be restarted or removed. Scaling in removes the last one. */
  list(): Promise<ManagedNode[]>
  /** Starts a node and returns its name. The same `id` never adds a second node. */
  add(
    request: { readonly id: string; readonly release?: string | undefined },
    signal: AbortSignal,
  ): Promise<string>
  /** Does nothing if the node is already removed. */
  remove(name: string, signal: AbortSignal): Promise<void>
  /** Replaces a node's process and keeps its name and data. */
  restart(name: string, request: RestartRequest, signal: AbortSignal): Promise<void>
  /** Called with each sample. While it is true, the loop proposes no further node. */
  isFull?(): boolean
  close?(): Promise<void>
}
