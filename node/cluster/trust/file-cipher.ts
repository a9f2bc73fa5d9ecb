// Authenticated encryption of trust files, bound to the file name, with a passphrase-derived key.
import { createCipheriv, createDecipheriv, hkdf, scrypt } from 'node:crypto'
import { promisify } from 'node:util'
import { isSameSecret, secretBytes } from '../../../transports/libp2p/identity/keys.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

/** The scrypt cost: 2 to this power, in KiB of memory. */
export const scryptPowerDefault = 16
/** Accepted range for a folder's stored cost. */
export const scryptPowerBounds: readonly [number, number] = [12, 20]

const keyBytes = 32
const nonceBytes = 12
const tagBytes = 16
export const saltBytes = 16
export const checkBytes = 16

/** Key derivation parameters, stored in plaintext. */
export interface KeyDerivationParams {
  readonly cluster: string
  readonly salt: Uint8Array
  /** Of scrypt: N is 2 to this power, r is 8, p is 1. */
  readonly power: number
}

/** Encrypts with AES-256-GCM. The key never leaves it. */
export class FileCipher {
  readonly #key: Uint8Array
  /** Key check value: distinguishes a wrong passphrase from a damaged file without revealing either. */
  readonly check: Uint8Array

  private constructor(key: Uint8Array, check: Uint8Array) {
    this.#key = key
    this.check = check
  }

  /** Takes a fraction of a second on purpose, on another thread. */
  static async derive(passphrase: string, params: KeyDerivationParams): Promise<FileCipher> {
    const root = await scrypted(passphrase, params)
    const [key, check] = await Promise.all([
      expanded(root, `troupe trust files of ${params.cluster}`, keyBytes),
      expanded(root, `troupe trust check of ${params.cluster}`, checkBytes),
    ])
    return new FileCipher(key, check)
  }

  hasCheck(check: Uint8Array): boolean {
    return isSameSecret(this.check, check)
  }

  /** @param name the file name, authenticated as associated data */
  encrypt(name: string, bytes: Uint8Array): Uint8Array {
    const nonce = secretBytes(nonceBytes)
    const cipher = createCipheriv('aes-256-gcm', this.#key, nonce)
    cipher.setAAD(Buffer.from(name))
    const ciphertext = [cipher.update(bytes), cipher.final()]
    return new Uint8Array(Buffer.concat([nonce, ...ciphertext, cipher.getAuthTag()]))
  }

  /** @throws {Fault} `trust-damaged` if authentication fails */
  decrypt(name: string, sealed: Uint8Array): Uint8Array {
    if (sealed.byteLength < nonceBytes + tagBytes) throw damaged(name, 'it is too short')
    const end = sealed.byteLength - tagBytes
    const decipher = createDecipheriv('aes-256-gcm', this.#key, sealed.subarray(0, nonceBytes), {
      authTagLength: tagBytes,
    })
    decipher.setAAD(Buffer.from(name))
    decipher.setAuthTag(sealed.subarray(end))
    try {
      const plaintext = decipher.update(sealed.subarray(nonceBytes, end))
      return new Uint8Array(Buffer.concat([plaintext, decipher.final()]))
    } catch {
      throw damaged(name, 'it was modified or renamed')
    }
  }
}

export function damaged(name: string, reason: string): Fault {
  return new Fault('trust-damaged', `Cannot use "${name}" of the trust folder: ${reason}`, {
    hint: 'Restore the folder from a backup, or move it away and join again.',
    details: { name },
  })
}

function scrypted(passphrase: string, { salt, power }: KeyDerivationParams): Promise<Buffer> {
  const N = 2 ** power
  const options = { N, r: 8, p: 1, maxmem: 2 * 1_024 * N }
  return new Promise((resolve, reject) => {
    scrypt(passphrase.normalize('NFC'), salt, keyBytes, options, (error, key) => {
      if (error === null) resolve(key)
      else reject(error)
    })
  })
}

async function expanded(root: Uint8Array, info: string, bytes: number): Promise<Uint8Array> {
  return new Uint8Array(await promisify(hkdf)('sha256', root, new Uint8Array(0), info, bytes))
}
