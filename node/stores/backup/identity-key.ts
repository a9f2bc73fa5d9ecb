// Encrypts the key of a service's users and secrets for a backup's manifest.
import { randomBytes } from 'node:crypto'
import { Fault } from '../../../runtime/faults/fault.ts'
import {
  FileCipher,
  saltBytes,
  scryptPowerBounds,
  scryptPowerDefault,
} from '../../cluster/trust/file-cipher.ts'

const purpose = 'backup'
const fileName = 'cluster.key'

/** Bytes are in base64. */
export interface SealedKey {
  readonly format: 1
  readonly salt: string
  /** The scrypt cost. */
  readonly power: number
  readonly sealed: string
}

export async function sealKey(key: string, passphrase: string): Promise<SealedKey> {
  const [salt, power] = [randomBytes(saltBytes), scryptPowerDefault]
  const cipher = await FileCipher.derive(passphrase, { cluster: purpose, salt, power })
  const sealed = Buffer.from(cipher.encrypt(fileName, Buffer.from(key))).toString('base64')
  return { format: 1, salt: salt.toString('base64'), power, sealed }
}

/** @throws {Fault} `passphrase-wrong` */
export async function unsealKey({ salt, power, sealed }: SealedKey, passphrase: string): Promise<Uint8Array> {
  const cipher = await FileCipher.derive(passphrase, {
    cluster: purpose,
    salt: Buffer.from(salt, 'base64'),
    power,
  })
  try {
    return cipher.decrypt(fileName, Buffer.from(sealed, 'base64'))
  } catch {
    throw new Fault(
      'passphrase-wrong',
      "Cannot decrypt the backup's identity key: the passphrase is wrong, or the manifest was changed",
      { hint: 'Give the passphrase file that the backup was made with.' },
    )
  }
}

export function isSealedKey(value: unknown): value is SealedKey {
  const { format, salt, power, sealed } = Object(value) as Record<string, unknown>
  const [lowest, highest] = scryptPowerBounds
  const isCost = Number.isInteger(power) && (power as number) >= lowest && (power as number) <= highest
  return format === 1 && isCost && typeof salt === 'string' && typeof sealed === 'string'
}

/** Whether a key is the other one, or has replaced it. The text of a successor is `NEW replaces OLD`. */
export function includesKey(key: string, other: string): boolean {
  return ` replaces ${key.trim()}`.endsWith(` replaces ${other.trim()}`)
}
