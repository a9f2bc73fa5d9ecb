// ML-DSA-65 and Ed25519 signing keys, their encodings, and hash helpers.
import {
  createHash,
  createHmac,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  timingSafeEqual,
  verify,
} from 'node:crypto'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { KeyObject } from 'node:crypto'

/** The signature algorithm. */
export type KeyKind = 'ml-dsa-65' | 'ed25519'

/** SubjectPublicKeyInfo prefixes, which determine a key's algorithm and length. */
const publicKeyHeads: Readonly<Record<KeyKind, Uint8Array>> = {
  'ml-dsa-65': Buffer.from('308207b2300b0609608648016503040312038207a100', 'hex'),
  ed25519: Buffer.from('302a300506032b6570032100', 'hex'),
}

const publicKeyBytes: Readonly<Record<KeyKind, number>> = { 'ml-dsa-65': 1_952, ed25519: 32 }

/** Node.js 26 exports an ML-DSA-65 private key in 54 bytes and Node.js 24 in 4,098. RFC 9881 allows both. */
export const privateKeyBytesMax: number = 8_192

/** The key material is exposed only through `pkcs8`. */
export class PrivateKey {
  readonly kind: KeyKind
  /** The public key in DER (SubjectPublicKeyInfo). */
  readonly publicKey: Uint8Array
  readonly #key: KeyObject

  private constructor(key: KeyObject, kind: KeyKind) {
    this.#key = key
    this.kind = kind
    this.publicKey = Uint8Array.from(createPublicKey(key).export({ type: 'spki', format: 'der' }))
  }

  static make(kind: KeyKind): PrivateKey {
    checkCryptography()
    const { privateKey } =
      kind === 'ed25519' ? generateKeyPairSync('ed25519') : generateKeyPairSync('ml-dsa-65')
    return new PrivateKey(privateKey, kind)
  }

  /** @throws {Fault} `key-unreadable` if the bytes are not a private key of that kind */
  static read(pkcs8: Uint8Array, kind: KeyKind): PrivateKey {
    checkCryptography()
    try {
      const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' })
      if (key.asymmetricKeyType === kind) return new PrivateKey(key, kind)
    } catch {
      // Reported below; OpenSSL's message adds nothing.
    }
    throw new Fault('key-unreadable', `Cannot read the private key: it is not an ${kind} key`, {
      hint: 'Restore the file from a backup, or join the node again.',
    })
  }

  /** The private key in DER (PKCS #8). A secret. */
  pkcs8(): Uint8Array {
    return Uint8Array.from(this.#key.export({ type: 'pkcs8', format: 'der' }))
  }

  sign(bytes: Uint8Array): Uint8Array {
    return Uint8Array.from(sign(null, bytes, this.#key))
  }
}

/** @throws {Fault} `nodejs-unsupported` if this Node.js has no ML-DSA and ML-KEM */
export function checkCryptography(
  { node, openssl }: { node: string; openssl: string } = process.versions,
): void {
  if (isAtLeast(node, '24.7') && isAtLeast(openssl, '3.5')) return
  throw new Fault(
    'nodejs-unsupported',
    `Cannot use post-quantum keys on Node.js ${node} with OpenSSL ${openssl}`,
    {
      hint: 'Use Node.js 24.7 or newer, built with OpenSSL 3.5 or newer.',
    },
  )
}

function isAtLeast(version: string, needed: string): boolean {
  return version.localeCompare(needed, 'en', { numeric: true }) >= 0
}

/** The kind of a public key in DER; undefined if it is neither, or not exactly one. */
export function kindOfPublicKey(publicKey: Uint8Array): KeyKind | undefined {
  const kinds: readonly KeyKind[] = ['ml-dsa-65', 'ed25519']
  return kinds.find((kind) => {
    const head = publicKeyHeads[kind]
    const hasHead = head.every((byte, at) => publicKey[at] === byte)
    return hasHead && publicKey.byteLength === head.byteLength + publicKeyBytes[kind]
  })
}

/** Verifies a signature; never throws. @param publicKey untrusted DER */
export function isSignedBy(
  kind: KeyKind,
  publicKey: Uint8Array,
  bytes: Uint8Array,
  signature: Uint8Array,
): boolean {
  if (kindOfPublicKey(publicKey) !== kind) return false
  try {
    const key = createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' })
    return verify(null, bytes, key, signature)
  } catch {
    return false
  }
}

/** @param raw 32 bytes */
export function ed25519PublicKey(raw: Uint8Array): Uint8Array {
  return Uint8Array.from([...publicKeyHeads.ed25519, ...raw])
}

export function sha256(...parts: readonly Uint8Array[]): Uint8Array {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(part)
  return Uint8Array.from(hash.digest())
}

/** HMAC-SHA-256. */
export function macOf(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(createHmac('sha256', key).update(bytes).digest())
}

/** Cryptographically secure random bytes. */
export function secretBytes(count: number): Uint8Array {
  return Uint8Array.from(randomBytes(count))
}

/** Constant-time comparison. */
export function isSameSecret(one: Uint8Array, other: Uint8Array): boolean {
  return one.byteLength === other.byteLength && timingSafeEqual(one, other)
}
