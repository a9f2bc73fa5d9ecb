// ML-DSA-65 keys of voters. A private key is its 32-byte seed, and a public key is raw bytes in base64.
import { hash, randomBytes, sign, verify } from 'node:crypto'
import { Fault } from 'troupe'
import { privateKeyOf, publicKeyBytes, publicKeyOf } from '../../shared/ml-dsa.ts'
import type { ClusterKey } from 'troupe/identity'

const spkiPrefix = Buffer.from('308207b2300b0609608648016503040312038207a100', 'hex')

export interface VoterKey {
  readonly version: 1
  /** The secret, in hexadecimal. */
  readonly seed: string
  readonly publicKey: string
}

export function generateVoterKey(): VoterKey {
  return keyFromSeed(randomBytes(32).toString('hex'))
}

/** The key of a voter who has not registered one. */
export function hostedKey(cluster: ClusterKey, voter: string): VoterKey {
  return keyFromSeed(hash('sha256', cluster.sign('governance voter key', voter).mac))
}

export function signText(key: VoterKey, text: string): string {
  const { version, seed = '' } = Object(key) as Partial<VoterKey>
  if (version !== 1 || typeof seed !== 'string' || !/^[\da-f]{64}$/.test(seed)) {
    throw new Fault('key-invalid', 'Cannot sign the ballot: the key is not a version 1 private voter key', {
      hint: 'Use the file that "troupe voter keygen" wrote, not its .pub file.',
    })
  }
  return sign(null, Buffer.from(text), privateKeyOf(Buffer.from(seed, 'hex'))).toString('base64')
}

export function verifyText(publicKey: string, text: string, signature: string): boolean {
  if (!isPublicKey(publicKey)) return false
  const key = Buffer.concat([spkiPrefix, Buffer.from(publicKey, 'base64')])
  const bytes = Buffer.from(signature, 'base64')
  return (
    bytes.toString('base64') === signature &&
    verify(null, Buffer.from(text), { key, format: 'der', type: 'spki' }, bytes)
  )
}

/** Only the canonical encoding is accepted, so that equal keys are equal strings. */
export function isPublicKey(text: string): boolean {
  const bytes = Buffer.from(text, 'base64')
  return bytes.length === publicKeyBytes && bytes.toString('base64') === text
}

function keyFromSeed(seed: string): VoterKey {
  return { version: 1, seed, publicKey: publicKeyOf(privateKeyOf(Buffer.from(seed, 'hex'))) }
}
