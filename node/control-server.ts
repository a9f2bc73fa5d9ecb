// Authorizes and handles control requests.
import { BackupServer } from './stores/backup/backup-server.ts'
import { controlRefused, serveControlRequest } from './cluster/recovery/control-protocol.ts'
import { isKeyHolder } from './cluster/trust/renewal/authority-sync.ts'
import { isTrustedKind } from './cluster/consensus/proposal-authorization.ts'
import { watchPlacement } from './stores/backup/placement.ts'
import type { PausableLog } from './journal/maintenance/maintenance.ts'
import type { Placement } from './stores/backup/placement.ts'
import type { Clock } from '../runtime/contracts/clock.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { ControlRequest } from './cluster/recovery/control-protocol.ts'
import type { LogPosition } from './cluster/recovery/startup-check.ts'
import type { NodeFolders } from './stores/backup/file-snapshot.ts'
import type { PeerStream } from '../runtime/contracts/transport.ts'
import type { Trust } from './cluster/trust/trust.ts'

export interface ControlServerDeps {
  readonly clock: Clock
  readonly trust: Trust
  readonly folders: NodeFolders
  readonly log?: PausableLog | undefined
  readonly sharesAuthority: boolean
  /** The council log's position at startup. */
  readonly stored: LogPosition
}

export class ControlServer {
  readonly #deps: ControlServerDeps
  readonly #backups: BackupServer
  #cluster: Cluster | undefined
  #placement: (() => Promise<Placement>) | undefined

  constructor(deps: ControlServerDeps) {
    this.#deps = deps
    this.#backups = new BackupServer(deps.folders, deps.clock, deps.log)
  }

  /** Until this is called, only the log position is served. */
  joined(cluster: Cluster): void {
    this.#cluster = cluster
    this.#placement = watchPlacement(cluster)
  }

  handle(caller: Pick<PeerStream, 'peer' | 'kind'>, bytes: Uint8Array): Promise<Uint8Array> {
    return serveControlRequest(bytes, (request) => this.#dispatch(caller, request))
  }

  close(): Promise<void> {
    return this.#backups.close()
  }

  async #dispatch(
    { peer, kind }: Pick<PeerStream, 'peer' | 'kind'>,
    request: ControlRequest,
  ): Promise<unknown> {
    if (!isTrustedKind(kind)) throw controlRefused('the caller is not a trusted node')
    if (request.type === 'log-position') return this.#logPosition(String(request['node']))
    const cluster = this.#cluster
    if (cluster === undefined) throw controlRefused('the node has not joined yet')
    if (request.type === 'authority') return this.#authority(cluster, peer)
    // No token grants this kind, so the caller has the authority's key.
    if (kind !== 'initial') throw controlRefused("a backup requires the certificate authority's key")
    return request.type === 'placement' ? await this.#placement?.() : await this.#backups.handle(request)
  }

  #logPosition(node: string): LogPosition {
    const { stored } = this.#deps
    return {
      ...stored,
      journalPosition: this.#cluster?.facts.journalOf(node)?.position,
      committed: this.#cluster?.councilClient.council.committed ?? stored.committed,
    }
  }

  #authority(cluster: Cluster, peer: string): Uint8Array {
    const { trust, sharesAuthority } = this.#deps
    if (!sharesAuthority || trust.authority === undefined || !isKeyHolder(cluster, peer))
      throw controlRefused("this node does not share the certificate authority's key with the caller")
    return trust.authority.record()
  }
}
