// Connects this node's threads to the cluster services, and passes on membership and lease changes.
import { RemoteChildren } from './roots/remote-children.ts'
import { idSecretKey } from '../../runtime/durable/keys/id-secret.ts'
import type { ClusterResolver } from './roots/cluster-resolver.ts'
import type { ClusterDeps } from './cluster-deps.ts'
import type { PeerRpc } from './peer-calls/peer-rpc.ts'
import type { RemoteChildrenDeps } from './roots/remote-children.ts'
import type { MemberLifecycle } from './membership/member-lifecycle.ts'

/** The cluster services that the threads use. */
export interface ClusterServices extends Pick<RemoteChildrenDeps, 'facts' | 'catchUp' | 'spawn'> {
  readonly peerRpc: PeerRpc
  readonly guide: ClusterResolver
}

export class ThreadBridge {
  readonly #deps: ClusterDeps

  constructor(deps: ClusterDeps) {
    this.#deps = deps
  }

  open({ peerRpc, guide, ...services }: ClusterServices): void {
    const { coordinator, runtime } = this.#deps
    coordinator.peerHandler = peerRpc.createHandler()
    coordinator.directory.clusterDirectory = guide
    coordinator.directory.homes.ended = (entry) => guide.released(entry)
    coordinator.isSenderAuthorized = (...args) => peerRpc.authorization.maySendAs(...args)
    runtime.host.formatLevel = () => services.facts().formatLevel
    runtime.host.idSecret = () => services.facts().setting(idSecretKey)
    runtime.host.remoteSpawner = new RemoteChildren({ ...this.#deps, ...services, host: runtime.host })
  }

  /** Sets this process's member number. */
  setMember(number: number): void {
    this.#deps.coordinator.ids.member = number
  }

  /** Called when the lease is extended or expires, or the node starts leaving. */
  leaseChanged({
    untilMs,
    mayAct,
    isLeaving,
  }: Pick<MemberLifecycle, 'untilMs' | 'mayAct' | 'isLeaving'>): void {
    const { coordinator, runtime, clock } = this.#deps
    coordinator.mayActUntil(untilMs, clock.wall() - clock.now())
    // A wall-clock jump can invalidate a lease without a notification.
    if (mayAct) runtime.host.scheduler.thaw()
    // Frozen actors are not scheduled, so a graceful stop could hang.
    else if (isLeaving) coordinator.disown()
  }

  /** Drops local actors after removal: they have been reassigned, and the member number is invalid. */
  disown(): void {
    const { coordinator } = this.#deps
    coordinator.ids.member = 0
    coordinator.handWatchesOn()
    coordinator.disown()
  }
}
