// Hashing and ML-DSA-65 signing with Node.js's native implementations.
import { hash, sign } from 'node:crypto'
import { privateKeyOf, publicKeyOf } from '../shared/ml-dsa.ts'
import { signedText } from './verify/formats.ts'
import { rootOf } from './verify/merkle.ts'
import type { LogHead, Signature } from './verify/formats.ts'
import type { Hasher } from './verify/merkle.ts'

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
  const key = privateKeyOf(seed)
  const signature = sign(null, Buffer.from(signedText(head, name)), key)
  return { name, publicKey: publicKeyOf(key), signature: signature.toString('base64') }
}
