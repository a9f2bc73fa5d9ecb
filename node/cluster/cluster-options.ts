// Options for discovering, founding or joining a cluster.
import type { MeshOptions } from '../../transports/mesh/mesh-options.ts'
import type { TunnelEndpoint } from '../../transports/libp2p/websocket/tunnel-endpoint.ts'
import type { PacketFilterOptions } from './filter/packet-filter.ts'

export interface ClusterOptions {
  /** Connects only to nodes that have this too, so that a copy of a cluster never meets the original. @internal */
  readonly isApart?: boolean
  /** Folder for the node's keys and council log; see `troupe cluster`. */
  readonly folder: string
  /** Listen addresses: `HOST:PORT`, or a multiaddr such as `/ip4/127.0.0.1/tcp/4001`. Default: a free loopback port. */
  readonly listen?: readonly string[]
  /** Addresses to advertise, if they differ from `listen`. A service's URL adds a WebSocket address. */
  readonly announce?: readonly string[]
  /** @internal */
  readonly tunnels?: TunnelEndpoint
  /** Seed node addresses. Peers remembered in `folder` are tried as well. */
  readonly seeds?: readonly string[]
  /** Placement labels, such as `gpu` or `rack:3`. With `proxy`, a trusted node also relays for `local` nodes. */
  readonly labels?: readonly string[]
  /**
   * Number of other nodes that must replicate a durable write before it is acknowledged: 0 to 3, default 1.
   * Replication starts once the cluster has three trusted nodes.
   */
  readonly mirrors?: number
  /**
   * How long this node may run actors after the leader last confirmed it: 1,200 (default) to 60,000. A longer lease
   * bridges longer stalls, and delays the failover of this node by as much.
   */
  readonly leaseMs?: number
  /** Relay multiaddrs, including peer ids, for a node that joined as `local`. */
  readonly relays?: readonly string[]
  /** Routing around broken links, and compression. */
  readonly mesh?: MeshOptions
  /** Counts packets per peer and drops blocked sources in the kernel. Needs Linux and privileges. */
  readonly packetFilter?: PacketFilterOptions
  /** Enables mDNS discovery on the local network. Default false. */
  readonly isDiscovered?: boolean
  /**
   * Whether the certificate authority's key is replicated to the voters, so that renewals and joins survive the loss
   * of the founder. Default true. Set it to false on all nodes to keep the key on the founder.
   */
  readonly sharesAuthority?: boolean
  /** File containing the key passphrase. Must be private to its owner, or read-only. */
  readonly passphraseFile?: string
  /** The key passphrase, as an alternative to `passphraseFile`. */
  readonly passphrase?: string
}
