// Hashing and ML-DSA-65 signing with Node.js's native implementations.
import { createPrivateKey, createPublicKey, hash, sign } from 'node:crypto'
import { signedText } from './verify/formats.ts'
import { rootOf } from './verify/merkle.ts'
import type { LogHead, Signature } from './verify/formats.ts'
import type { Hasher } from './verify/merkle.ts'

/** The PKCS #8 encoding of an ML-DSA-65 key, up to its 32-byte seed. */
const seedPrefix = Buffer.from('3034020100300b060960864801650304031204228020', 'hex')
const publicKeyBytes = 1_952
const pair = Buffer.alloc(65, 1)

export const hasher: Hasher = {
  leaf: (text) => hash('sha256', `\0${text}`),
  parent(left, right) {
    pair.write(left, 1, 'hex')
    pair.write(right, 33, 'hex')
    return hash('sha256', pair)
  },
}

export function rootOfLeaves(leaves: readonly string[]): string {
  return rootOf(hasher, leaves.map(hasher.leaf))
}

export function signHead(head: LogHead, name: string, seed: Uint8Array): Signature {
  const key = createPrivateKey({ key: Buffer.concat([seedPrefix, seed]), format: 'der', type: 'pkcs8' })
  const publicKey = createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(-publicKeyBytes)
  const signature = sign(null, Buffer.from(signedText(head, name)), key)
  return { name, publicKey: publicKey.toString('base64'), signature: signature.toString('base64') }
}

export function fingerprint({ publicKey }: Signature): string {
  return hash('sha256', Buffer.from(publicKey, 'base64'))
}
