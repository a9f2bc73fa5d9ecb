// ML-DSA-65 keys, with which the ledger and the voters sign. A public key is raw bytes in base64.
import { createPrivateKey, createPublicKey, hash } from 'node:crypto'
import type { KeyObject } from 'node:crypto'

/** The PKCS #8 encoding of an ML-DSA-65 key, up to its 32-byte seed. */
const seedPrefix = Buffer.from('3034020100300b060960864801650304031204228020', 'hex')
export const publicKeyBytes = 1_952

export function privateKeyOf(seed: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([seedPrefix, seed]), format: 'der', type: 'pkcs8' })
}

export function publicKeyOf(privateKey: KeyObject): string {
  const spki = createPublicKey(privateKey).export({ format: 'der', type: 'spki' })
  return spki.subarray(-publicKeyBytes).toString('base64')
}

export function fingerprint(publicKey: string): string {
  return hash('sha256', Buffer.from(publicKey, 'base64'))
}
