// The dependencies that a node supplies to `Cluster`.
import type { AddressBook } from './discovery/address-book.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Council, CouncilStorage } from '../../runtime/cluster/council/council.ts'
import type { Definitions } from '../platform/modules/definitions.ts'
import type { DialTarget, NodeKind, PeerStream, Transport } from '../../runtime/contracts/transport.ts'
import type { EntityManager } from '../hosting/entities/entity-manager.ts'
import type { ThreadCoordinator } from '../hosting/thread-coordinator.ts'
import type { SyncTimes } from '../journal/sync-timer.ts'
import type { Impairment } from '../journal/write-health.ts'
import type { MeshOptions } from '../../transports/mesh/mesh-options.ts'
import type { NodeUsage } from '../../runtime/contracts/usage.ts'
import type { MoveStep } from './moves/move-step.ts'
import type { Peers } from './peers/peers.ts'
import type { PacketFilterOptions } from './filter/packet-filter.ts'
import type { Random } from '../../runtime/contracts/random.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { StateReplica } from './consensus/state-replica.ts'

export interface ClusterDeps {
  readonly name: string
  /** The cluster's id. */
  readonly cluster: string
  readonly kind: NodeKind
  readonly labels: readonly string[]
  readonly runtime: Runtime
  readonly coordinator: ThreadCoordinator
  readonly definitions: Definitions
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly mesh?: MeshOptions | undefined
  readonly packetFilter?: PacketFilterOptions | undefined
  /** For the embedded council. */
  readonly storage?: CouncilStorage
  /** Starts a council on an external store instead. */
  openCouncil?(machine: StateReplica, peers: Peers): Promise<Council>
  readonly book: Pick<AddressBook, 'entries' | 'open' | 'save'>
  readonly seeds: readonly DialTarget[]
  /** Number of other nodes that replicate durable writes, 0 to 3; default 1. */
  readonly mirrors?: number | undefined
  /** For the embedded council; default `leaseMsDefault`. */
  readonly leaseMs?: number | undefined
  /** See `JournalMaintenance.checkWrites`. */
  readonly journalProblem?: (() => Impairment | undefined) | undefined
  readonly syncTimes?: SyncTimes | undefined
  /** The default of the label `host=NAME`. */
  readonly machine?: string | undefined
  /** Whether the whole cluster was just restored, so that its journals must be merged instead of trusted or rejected. */
  readonly isRestored?: boolean | undefined
  /** The nodes that the backup of that restore had, if they are known. */
  readonly restoredNodes?: readonly string[] | undefined
  /** Whether this node alone was just restored, so that its journal may lack acknowledged records. */
  readonly isFromBackup?: boolean | undefined
  /** Whether this node bootstraps the cluster on its first start. */
  readonly founds: boolean
  readonly entityManager: EntityManager
  /** Process utilization. If omitted, load is not reported. */
  usage?(): NodeUsage
  /** For tests: the format level of the cluster that this node creates. Default: the newest. */
  readonly foundingLevel?: number | undefined
  /** Test hook, called at each local step of a node move. */
  failpoint?(step: MoveStep, rootPath: string): void
  /** Handles a join request, possibly from a peer without a certificate. Returns undefined to reject it. */
  guest?(stream: PeerStream, letter: Uint8Array): Promise<Uint8Array | undefined>
  /** Rejection counts from the transport and the join server, by reason. */
  refused?(): readonly ReadonlyMap<string, number>[]
  /** Called once with the callback for discovered nodes. */
  listening?(found: (target: DialTarget) => void): void
}
