// A leaf: a node's short-lived certificate with its private key.
import { readCertificate } from '../../../transports/libp2p/identity/certificate-reader.ts'
import { isSignedBy, PrivateKey, privateKeyBytesMax } from '../../../transports/libp2p/identity/keys.ts'
import { verifyLeaf } from '../../../transports/libp2p/identity/verify-peer.ts'
import { certificateBytesMax } from '../../../transports/libp2p/identity/der-reader.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { field, readFields, writeFields } from './tlv.ts'
import { signerOf } from '../../../transports/libp2p/identity/certificate-chain.ts'
import { rootEndMs } from './authority.ts'
import type { NodeKind, PeerId } from '../../../runtime/contracts/transport.ts'
import type { IdentityKey } from '../../../transports/libp2p/identity/identity-key.ts'
import type { Authority } from './authority.ts'

export interface Leaf {
  readonly key: PrivateKey
  /** In DER. */
  readonly certificate: Uint8Array
  readonly peer: PeerId
  readonly kind: NodeKind
  readonly serial: string
  /** Milliseconds since 1970. */
  readonly startsMs: number
  readonly endsMs: number
}

export interface LeafContext {
  readonly cluster: string
  readonly peer: PeerId
  /** In PEM. */
  readonly roots: readonly string[]
  readonly nowMs: number
}

/**
 * Verifies a certificate and pairs it with its key.
 * @throws {Fault} `leaf-foreign` the key is not that of the certificate · those of `verifyLeaf`
 */
export function makeLeaf(key: PrivateKey, certificate: Uint8Array, place: LeafContext): Leaf {
  const { cluster, peer, roots, nowMs } = place
  const proven = verifyLeaf(certificate, { cluster, expected: peer, roots, nowMs, admits: () => true })
  const { publicKey, startsMs } = readCertificate(certificate)
  const probe = new TextEncoder().encode('troupe leaf')
  if (!isSignedBy('ml-dsa-65', publicKey, probe, key.sign(probe))) {
    throw new Fault('leaf-foreign', `Cannot use the certificate ${proven.serial}: it is for another key`, {
      hint: 'Request a new certificate; the response may belong to an earlier request.',
    })
  }
  return { ...proven, key, certificate, startsMs }
}

/** @throws {Fault} `certificate-expired` */
export function checkAuthority(authority: Authority, nowMs: number): void {
  if (nowMs >= authority.endsMs) {
    const end = new Date(authority.endsMs).toISOString()
    throw new Fault(
      'certificate-expired',
      `Cannot issue a certificate: the cluster's authority expired at ${end}`,
      {
        hint: 'Check the date. If it is right, stop all nodes. Run "troupe cluster rotate FOLDER --leaked" on one voter and let the others join again, or on PostgreSQL run "troupe store rotate-secret". All data stays.',
      },
    )
  }
}

/** Issues a certificate for a node that holds the authority's key. */
export function issueOwnLeaf(
  authority: Authority,
  identity: IdentityKey,
  nowMs: number,
  kind: NodeKind = 'initial',
): Leaf {
  checkAuthority(authority, nowMs)
  const key = PrivateKey.make('ml-dsa-65')
  const { peer } = identity
  const certificate = authority.issue(
    { peer, publicKey: key.publicKey, proof: identity.proof(key.publicKey) },
    kind,
    nowMs,
  )
  return makeLeaf(key, certificate, { cluster: authority.cluster, peer, roots: authority.roots, nowMs })
}

export function writeLeafRecord({ key, certificate }: Leaf): Uint8Array {
  return writeFields(
    recordKind,
    new Map([
      [1, key.pkcs8()],
      [2, certificate],
    ]),
  )
}

/**
 * Reads a stored leaf, even if it or its authority has expired.
 * @throws {Fault} `join-malformed` · `key-unreadable` · those of `makeLeaf`
 */
export function readLeafRecord(bytes: Uint8Array, place: LeafContext): Leaf {
  const fields = readFields(recordKind, bytes, leafRecordBytesMax)
  const certificate = field(fields, 2, 1, certificateBytesMax)
  const leaf = readCertificate(certificate)
  const root = signerOf(leaf, place.roots)
  const endsMs = Math.min(leaf.endsMs, root === undefined ? Infinity : rootEndMs(root))
  const nowMs = Math.min(Math.max(place.nowMs, leaf.startsMs), endsMs - 1)
  return makeLeaf(PrivateKey.read(field(fields, 1, 1, privateKeyBytesMax), 'ml-dsa-65'), certificate, {
    ...place,
    nowMs,
  })
}

const recordKind = 'troupe leaf 1\n'
const leafRecordBytesMax = certificateBytesMax + 1_024
