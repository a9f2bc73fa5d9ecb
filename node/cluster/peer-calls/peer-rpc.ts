// Wires up the RPC service that this node offers to its peers, and counts rejected requests.
import { Fault } from '../../../runtime/faults/fault.ts'
import { SenderAuthorization } from '../authorization/sender-authorization.ts'
import { PeerRpcHandler } from './peer-rpc-handler.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { SenderAuthorizationDeps } from '../authorization/sender-authorization.ts'
import type { PeerRpcHandlerDeps, RemoteSpawnRequest } from './peer-rpc-handler.ts'
import type { CommandRequest } from '../../hosting/thread-rpc/command-protocol.ts'

export interface PeerRpcDeps
  extends
    Pick<ClusterDeps, 'coordinator' | 'definitions'>,
    Pick<PeerRpcHandlerDeps, 'calls'>,
    Omit<SenderAuthorizationDeps, 'refused'> {}

export class PeerRpc {
  readonly #deps: PeerRpcDeps
  /** Rejected calls and messages, by reason. */
  readonly refused: Map<string, number> = new Map()

  readonly authorization: SenderAuthorization
  /** True until the node has added its own methods. The member is up, and is called, before that. */
  isStarting = true
  /** Rejects if a member may not spawn a root of this name here. */
  checkSpawnName: ((name: string, member: number) => Promise<void>) | undefined

  constructor(deps: PeerRpcDeps) {
    this.#deps = deps
    this.authorization = new SenderAuthorization({
      ...deps,
      refused: (reason) => this.count(reason),
    })
  }

  /** Runs an admin command for another node. Installed by the admin layer. */
  onCommand: (order: CommandRequest, member: number) => Promise<string> = (order) =>
    Promise.reject(
      new Fault(
        'command-unknown',
        `Cannot do "${order.act}" for another node: admin commands are not installed`,
        {
          hint: 'Start the node with `startNode`.',
        },
      ),
    )

  createHandler(): PeerRpcHandler {
    const { coordinator, facts, calls, definitions } = this.#deps
    return new PeerRpcHandler({
      directory: coordinator.directory,
      member: (node) => facts().member(-node),
      carriedWatches: coordinator.directory.carriedWatches,
      mayTell: (node, path) => this.authorization.mayReportExit(node, path),
      calls,
      checkStarted: () => this.#checkStarted(),
      goesAnywhere: (definition) => definitions.allowsUntrustedNodes(definition),
      spawn: (request, member) => this.#spawn(request, member),
      verb: (order, member) => this.onCommand(order, member),
      refused: () => this.count('call-refused'),
    })
  }

  /** Counts a rejection or drop that has no caller to report to. */
  count(reason: string): void {
    this.refused.set(reason, (this.refused.get(reason) ?? 0) + 1)
  }

  #checkStarted(): void {
    if (!this.isStarting) return
    throw new Fault('node-lost', 'Cannot handle a call from another node: this node is still starting', {
      hint: 'Try again in a moment.',
    })
  }

  async #spawn(
    { definition: of, version, name, ...rest }: RemoteSpawnRequest,
    member: number,
  ): Promise<string> {
    const { definitions, coordinator } = this.#deps
    if (name !== undefined && this.checkSpawnName !== undefined) await this.checkSpawnName(name, member)
    const definition = definitions.get(of)
    if (definition.version !== version) throw versionMismatch(of, version, definition.version)
    return (await coordinator.spawn({ definition, name, wish: 'auto', ...rest })).path
  }
}

function versionMismatch(definition: string, version: number, own: number): Fault {
  return new Fault(
    'definition-differs',
    `Cannot spawn "${definition}" of version ${version}: this node has loaded version ${own}`,
    { hint: 'Load the same files on both nodes.' },
  )
}
