// Interface for mutually authenticated streams between nodes; implemented in transports/.
import type { CancelSignal } from './cancel-signal.ts'

/** A node's permanent libp2p peer id, derived from its public key. 1 to 128 printable ASCII characters. */
export type PeerId = string

/**
 * `initial` founded the cluster, `trusted` is a full member, `local` is a developer machine behind NAT, and `proxy`
 * relays. Only the first two vote, own shards and receive automatically placed roots.
 */
export type NodeKind = 'initial' | 'trusted' | 'local' | 'proxy'

/**
 * `main`: one long-lived stream per node pair for signals and messages. `bulk`: large payloads on a separate
 * connection, to avoid head-of-line blocking. `foyer`: one join request and response. `mesh`: one hop of a
 * connection through other nodes, or a link probe.
 */
export type Purpose = 'main' | 'bulk' | 'foyer' | 'mesh'

/** Callbacks must not throw. */
export interface StreamListener {
  /** A non-empty chunk, valid only during the call. */
  data(bytes: Uint8Array): void
  /** All bytes that were given to `write` have left the process. */
  drained(): void
  /** Called once, even after a local close. `fault` is undefined for a clean close. */
  closed(fault: Error | undefined): void
}

/** An ordered, authenticated, encrypted byte stream. Data in flight may be lost if it breaks. */
export interface PeerStream {
  /** The authenticated peer. Empty on a join stream, whose client has no certificate yet. */
  readonly peer: PeerId
  /** The peer's certified kind; absent on a join stream. */
  readonly kind?: NodeKind | undefined
  readonly purpose: Purpose
  /** Whether this side has opened it. */
  readonly isDialled: boolean
  /** `relayed` goes through a proxy to a node behind NAT, and `routed` through the mesh relays in `via`. */
  readonly way: 'direct' | 'relayed' | 'routed'
  /** The mesh relays, starting with this node's neighbour. */
  readonly via?: readonly PeerId[] | undefined
  readonly isCompressed?: boolean | undefined
  /** The remote address, for display. */
  readonly address: string
  /** Unsent bytes. Writers apply their own limit and wait for `drained`. */
  readonly queuedBytes: number
  /** Queues bytes, which must not change until `drained`. Never blocks or throws; ignored after close. */
  write(bytes: Uint8Array): void
  /** Starts delivery. Earlier data is buffered up to the transport's limit. */
  listen(listener: StreamListener): void
  /** Sends what was written, then closes both ends. */
  close(): void
  /** Closes without flushing. */
  abort(why: Error): void
}

/** Without `peer`, any peer at the address is accepted; the stream reports its id. */
export interface DialTarget {
  readonly peer?: PeerId | undefined
  /** In the order in which they are tried. Multiaddrs for libp2p; names for a transport in memory. */
  readonly addresses: readonly string[]
}

export interface TransportListener {
  /** Another node has opened a stream. */
  opened(stream: PeerStream): void
  /** This node's addresses changed, because it gained or lost a relay. */
  readdressed(): void
}

export interface Transport {
  /** This node. */
  readonly peer: PeerId
  /** Where others may reach this node now. */
  readonly addresses: readonly string[]
  /** Bytes that this node has forwarded as a proxy, and those of them that exceeded the sender's quota. */
  readonly circuitTraffic?: { readonly bytes: number; readonly throttledBytes: number } | undefined
  /** Begins to accept streams. Called once. @throws {Fault} `address-unusable` */
  listen(listener: TransportListener): Promise<void>
  /**
   * Opens a stream.
   * @throws {Fault} `peer-unreachable` no response in time; `details.isRefused` if every direct address refused the
   * connection
   * @throws {Fault} `peer-refused` either side rejected the other's identity
   */
  dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<PeerStream>
  /**
   * Asks the peer of a relayed stream to dial back directly. On success both sides receive `opened` and the result
   * is true; the relayed stream stays open. Absent on transports without relays.
   */
  connectBack?(stream: PeerStream, signal: CancelSignal): Promise<boolean>
  /**
   * Authenticates and encrypts a stream through relays end to end. The other end must prove that it is `stream.peer`.
   * @throws {Fault} `peer-unreachable` `peer-refused`
   */
  secure(stream: PeerStream, signal: CancelSignal): Promise<PeerStream>
  /** Closes all streams and stops listening. */
  close(): Promise<void>
}
