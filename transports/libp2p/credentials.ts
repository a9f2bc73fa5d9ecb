// A node's key, certificate and trusted roots. They can be rotated while connections are open.
import type { PeerId } from '../../runtime/contracts/transport.ts'

/** An immutable snapshot, replaced as a whole. */
export interface Credentials {
  /** The trust domain of the SPIFFE ids: the cluster's id. */
  readonly cluster: string
  /** The node's private leaf key, ML-DSA-65, PKCS #8 in PEM. */
  readonly key: string
  /** The leaf certificate in PEM, signed by the cluster's authority. */
  readonly certificate: string
  /** Trusted CA certificates in PEM; two during a CA rotation. */
  readonly roots: readonly string[]
  /** Expiry of the leaf certificate, in milliseconds since 1970. */
  readonly endsMs: number
}

/** Supplies credentials to a transport. */
export interface CredentialSource {
  /** The node's long-term Ed25519 key in libp2p's protobuf format. The peer id derives from it. */
  readonly identityKey: Uint8Array
  readonly current: Credentials
  /** Whether to accept this peer and certificate serial number (hex). False if revoked. */
  admits(peer: PeerId, serial: string): boolean
  /** Subscribes to changes of `current` or `admits`. Returns the unsubscribe function. */
  watch(changed: () => void): () => void
}
