// Verifies a TLS socket or a certificate and returns the authenticated peer.
import { toHex } from '../../../runtime/base/bytes/text-encodings.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { signerOf, verifyValidityPeriod } from './certificate-chain.ts'
import { certificateFromPem, pemOf, readCertificate } from './certificate-reader.ts'
import { classicalChannel, refusedChain } from './handshake-fault.ts'
import { provenKey } from './identity-proof.ts'
import { kindOfPublicKey, sha256 } from './keys.ts'
import { peerIdOf, readSpiffeId } from './node-name.ts'
import { tlsGroup } from './tls-options.ts'
import type { NodeKind, PeerId } from '../../../runtime/contracts/transport.ts'
import type { Certificate } from './certificate-reader.ts'

/** The subset of tls.TLSSocket used after the handshake. */
export interface PeerSocket {
  readonly authorized: boolean
  readonly authorizationError?: Error | string | null
  getProtocol(): string | null
  /** Null on a server. */
  getEphemeralKeyInfo(): object | null
  getPeerX509Certificate(): PeerX509 | undefined
}

/** The subset of crypto.X509Certificate used here. */
export interface PeerX509 {
  readonly raw: Uint8Array
  readonly issuerCertificate?: PeerX509 | undefined
}

export interface PeerCheck {
  /** The trust domain, the cluster's id. */
  readonly cluster: string
  /** The required peer id; undefined accepts any node of the cluster. */
  readonly expected?: PeerId | undefined
  /** See CredentialSource. */
  admits(peer: PeerId, serial: string): boolean
}

/** An authenticated peer. */
export interface VerifiedPeer {
  readonly peer: PeerId
  readonly kind: NodeKind
  /** The certificate's serial number, in lower-case hex. */
  readonly serial: string
  /** Certificate expiry, in milliseconds since 1970. The connection must be replaced by then. */
  readonly endsMs: number
}

/**
 * Authenticates the remote end of a client or server socket. OpenSSL has verified the chain, the dates and
 * possession of the leaf key; this checks the channel, the SPIFFE id and the libp2p key proof.
 * @throws {Fault} `group-classical` the channel is not TLS 1.3 with `tlsGroup` · `certificate-invalid` ·
 * `certificate-expired` ·
 * `cluster-foreign` · `peer-unexpected` · `peer-revoked`
 */
export function verifyPeer(socket: PeerSocket, check: PeerCheck): VerifiedPeer {
  verifyChannel(socket)
  const shown = socket.getPeerX509Certificate()
  if (!socket.authorized || shown === undefined) throw refusedChain(socket.authorizationError)
  return verifyIdentity(readCertificate(shown.raw), check)
}

/** Inputs for verifying a certificate outside a handshake. */
export interface LeafCheck extends PeerCheck {
  /** Trusted CA certificates, in PEM. */
  readonly roots: readonly string[]
  /** Milliseconds since 1970. */
  readonly nowMs: number
}

/**
 * Verifies a leaf certificate against the roots. Does not prove possession of its key.
 * @throws {Fault} `certificate-invalid` · `certificate-expired` · `cluster-foreign` · `peer-unexpected` ·
 * `peer-revoked`
 */
export function verifyLeaf(leaf: Uint8Array, check: LeafCheck): VerifiedPeer {
  const certificate = readCertificate(leaf)
  const root = signerOf(certificate, check.roots)
  if (root === undefined) throw refusedLeaf('it is not signed by an authority of this cluster')
  verifyValidityPeriod(readCertificate(certificateFromPem(root)), check.nowMs)
  verifyValidityPeriod(certificate, check.nowMs)
  return verifyIdentity(certificate, check)
}

export interface FingerprintCheck {
  readonly cluster: string
  /** `fingerprintOf` the authority's certificate, from the token. */
  readonly fingerprint: string
  /** Milliseconds since 1970. */
  readonly nowMs: number
}

/**
 * Authenticates the server for a joining node, which knows only the CA fingerprint in its token. The server
 * includes the root in its chain; see `joinContextOptions`.
 * @throws {Fault} `authority-foreign` if the fingerprint differs · those of `verifyLeaf` · `group-classical`
 */
export function verifyByFingerprint(socket: PeerSocket, check: FingerprintCheck): VerifiedPeer {
  verifyChannel(socket)
  const leaf = socket.getPeerX509Certificate()
  const root = leaf?.issuerCertificate
  if (leaf === undefined || root === undefined)
    throw refusedLeaf('the CA certificate is missing from the chain')
  const found = toHex(sha256(root.raw))
  if (found !== check.fingerprint) {
    throw new Fault(
      'authority-foreign',
      `Cannot trust the node: its authority is ${found.slice(0, 16)}, the token names ${check.fingerprint.slice(0, 16)}`,
      {
        hint: 'Make a new token on a node of the cluster, and check the address.',
        details: { found, wanted: check.fingerprint },
      },
    )
  }
  return verifyLeaf(leaf.raw, {
    cluster: check.cluster,
    roots: [pemOf(root.raw, 'CERTIFICATE')],
    nowMs: check.nowMs,
    admits: () => true,
  })
}

/** SHA-256 of a certificate, in lower-case hexadecimal digits. */
export function fingerprintOf(pem: string): string {
  return toHex(sha256(certificateFromPem(pem)))
}

function verifyChannel(socket: PeerSocket): void {
  const version = socket.getProtocol() ?? 'no TLS'
  if (version !== 'TLSv1.3') throw classicalChannel(version)
  // Available only on clients. A server's context allows no other group.
  const exchange = socket.getEphemeralKeyInfo()
  // Before 26.5, Node.js names classical groups only and returns {} for ours, the only one that a client offers.
  if (exchange === null || Object.keys(exchange).length === 0) return
  const { name } = exchange as { readonly name?: unknown }
  if (name !== tlsGroup) throw classicalChannel(typeof name === 'string' ? name : 'no key exchange')
}

/** Checks what the chain does not: that this is a node certificate, for this cluster and peer, and not revoked. */
function verifyIdentity(certificate: Certificate, check: PeerCheck): VerifiedPeer {
  const { serial, endsMs, publicKey, uris, proof } = certificate
  if (certificate.isAuthority) throw refusedLeaf('it is a CA certificate, not a node certificate')
  if (kindOfPublicKey(publicKey) !== 'ml-dsa-65') throw refusedLeaf('its key is not ML-DSA-65')
  const [uri] = uris
  const name = uri === undefined || uris.length > 1 ? undefined : readSpiffeId(uri)
  if (name === undefined)
    throw refusedLeaf(`it has ${uris.length} names; expected exactly one, the SPIFFE id of a node`)
  if (name.cluster !== check.cluster) throw foreign(name.cluster, check.cluster)
  if (proof === undefined) throw refusedLeaf('it does not prove the libp2p key')
  const peer = peerIdOf(provenKey(proof, publicKey))
  if (peer !== name.peer) throw refusedLeaf(`it names ${name.peer} and proves the key of ${peer}`)
  if (check.expected !== undefined && check.expected !== peer) throw unexpected(peer, check.expected)
  if (!check.admits(peer, serial)) throw revoked(peer, serial)
  return { peer, kind: name.kind, serial, endsMs }
}

function refusedLeaf(reason: string): Fault {
  return new Fault('certificate-invalid', `Cannot verify the certificate: ${reason}`, {
    hint: 'Join the node with a new token to get a certificate for this cluster.',
  })
}

function foreign(found: string, wanted: string): Fault {
  const shown = escapeText(found, 64)
  return new Fault(
    'cluster-foreign',
    `Cannot connect to the node: it belongs to cluster "${shown}", not "${wanted}"`,
    {
      hint: 'Check the address; a node that changes clusters has to join with a token of the new one.',
      details: { found, wanted },
    },
  )
}

function unexpected(found: PeerId, wanted: PeerId): Fault {
  return new Fault('peer-unexpected', `Cannot connect to ${wanted}: found ${found} at its address`, {
    hint: 'Look up the address of the node again; it may have moved.',
    details: { found, wanted },
  })
}

function revoked(peer: PeerId, serial: string): Fault {
  return new Fault(
    'peer-revoked',
    `Cannot connect to ${peer}: the node or its certificate ${serial} is revoked`,
    {
      hint: 'Let the machine join as a new node, with a new identity key and a new token, if it is trusted again.',
      details: { peer, serial },
    },
  )
}
