// Peer ids, libp2p key encodings and the SPIFFE id in a node's certificate.
import { publicKeyFromRaw } from '@libp2p/crypto/keys'
import { peerIdFromPublicKey } from '@libp2p/peer-id'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { NodeKind, PeerId } from '../../../runtime/contracts/transport.ts'

/** libp2p's protobuf prefixes for an Ed25519 public key (32 bytes) and private key (64 bytes). */
const publicHead = Uint8Array.of(0x08, 0x01, 0x12, 0x20)
const privateHead = Uint8Array.of(0x08, 0x01, 0x12, 0x40)
const rawBytes = 32

/** The PKCS #8 prefix of a 32-byte Ed25519 private key. */
const pkcs8Head = Buffer.from('302e020100300506032b657004220420', 'hex')

const spiffeForm = /^spiffe:\/\/([^/]*)\/(initial|trusted|local|proxy)\/([1-9A-HJ-NP-Za-km-z]{1,128})$/

/** The parts of a SPIFFE id. */
export interface NodeName {
  readonly cluster: string
  /** The node's role in the cluster. */
  readonly kind: NodeKind
  readonly peer: PeerId
}

export function spiffeId({ cluster, kind, peer }: NodeName): string {
  return `spiffe://${cluster}/${kind}/${peer}`
}

/** Checks syntax only. Returns undefined if the URI is not a node's SPIFFE id. */
export function readSpiffeId(uri: string): NodeName | undefined {
  const [, cluster, kind, peer] = spiffeForm.exec(uri) ?? []
  // The pattern matches only valid kinds.
  return cluster === undefined || peer === undefined ? undefined : { cluster, kind: kind as NodeKind, peer }
}

/** @param raw the 32 bytes of an Ed25519 public key */
export function peerIdOf(raw: Uint8Array): PeerId {
  return peerIdFromPublicKey(publicKeyFromRaw(raw)).toString()
}

export function publicProtobuf(raw: Uint8Array): Uint8Array {
  return Uint8Array.from([...publicHead, ...raw])
}

/** Returns the raw 32 bytes, or undefined if this is not an Ed25519 public key. */
export function readPublicProtobuf(bytes: Uint8Array): Uint8Array | undefined {
  return bytes.byteLength === publicHead.byteLength + rawBytes && startsWith(bytes, publicHead)
    ? bytes.subarray(publicHead.byteLength)
    : undefined
}

/**
 * Converts a PKCS #8 private key to libp2p's format.
 * @param raw the public key
 */
export function privateProtobuf(pkcs8: Uint8Array, raw: Uint8Array): Uint8Array {
  return Uint8Array.from([...privateHead, ...pkcs8.subarray(pkcs8Head.byteLength), ...raw])
}

/**
 * Converts a libp2p private key to PKCS #8.
 * @throws {Fault} `key-unreadable`
 */
export function readPrivateProtobuf(bytes: Uint8Array): Uint8Array {
  if (bytes.byteLength !== privateHead.byteLength + 2 * rawBytes || !startsWith(bytes, privateHead)) {
    throw new Fault('key-unreadable', 'Cannot read the private key: it is not a libp2p Ed25519 key', {
      hint: 'Restore the file from a backup, or join the node again.',
    })
  }
  const secret = bytes.subarray(privateHead.byteLength, privateHead.byteLength + rawBytes)
  return Uint8Array.from([...pkcs8Head, ...secret])
}

function startsWith(bytes: Uint8Array, head: Uint8Array): boolean {
  return head.every((byte, at) => bytes[at] === byte)
}
