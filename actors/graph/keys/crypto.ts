// ChaCha20-Poly1305 encryption, and a device's Ed25519 and X25519 keys.
import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hkdfSync,
  randomBytes,
  sign,
  verify,
} from 'node:crypto'
import type { KeyObject } from 'node:crypto'

const nonceBytes = 12
const authTagLength = 16
const pkcs8Prefixes = {
  Ed25519: '302e020100300506032b657004220420',
  X25519: '302e020100300506032b656e04220420',
}
type Curve = keyof typeof pkcs8Prefixes

export const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url')
export const toBytes = (text: string): Buffer => Buffer.from(text, 'base64url')
export const randomId = (): string => randomBytes(12).toString('hex')

export function deriveKey(secret: Uint8Array, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, 'troupe-graph-1', purpose, 32))
}

export function encrypt(key: Uint8Array, plain: Uint8Array): Buffer {
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength })
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()])
}

/** Throws if the key is wrong or the data was changed. */
export function decrypt(key: Uint8Array, box: Uint8Array): Buffer {
  const cipher = createDecipheriv('chacha20-poly1305', key, box.subarray(0, nonceBytes), { authTagLength })
  cipher.setAuthTag(box.subarray(-authTagLength))
  return Buffer.concat([cipher.update(box.subarray(nonceBytes, -authTagLength)), cipher.final()])
}

export function tryDecrypt(key: Uint8Array, box: Uint8Array): Buffer | undefined {
  try {
    return decrypt(key, box)
  } catch {
    return undefined
  }
}

export function isSignedBy(device: string, data: Uint8Array, signature: Uint8Array): boolean {
  return verify(null, data, publicKey('Ed25519', device), signature)
}

export class DeviceKeys {
  /** The public signing key, which is also the device's libp2p identity. */
  readonly id: string
  readonly exchangeKey: string
  readonly seed: Buffer
  readonly #signing: KeyObject
  readonly #exchange: KeyObject

  /** The nodes of a cluster share a master key, and each has its own slot. */
  constructor(master: Uint8Array, slot: number) {
    const secret = slot === 0 ? master : deriveKey(master, `slot ${slot}`)
    this.seed = deriveKey(secret, 'signing')
    this.#signing = privateKey('Ed25519', this.seed)
    this.#exchange = privateKey('X25519', deriveKey(secret, 'exchange'))
    this.id = publicHex(this.#signing)
    this.exchangeKey = publicHex(this.#exchange)
  }

  sign(data: Uint8Array): Buffer {
    return sign(null, data, this.#signing)
  }

  /** The key that only this device and the owner of `exchangeKey` can compute. */
  sharedKey(exchangeKey: string): Buffer {
    const secret = diffieHellman({ privateKey: this.#exchange, publicKey: publicKey('X25519', exchangeKey) })
    return deriveKey(secret, [this.exchangeKey, exchangeKey].toSorted().join())
  }
}

function privateKey(curve: Curve, seed: Uint8Array): KeyObject {
  const key = Buffer.concat([Buffer.from(pkcs8Prefixes[curve], 'hex'), seed])
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' })
}

function publicKey(crv: Curve, hex: string): KeyObject {
  return createPublicKey({ key: { kty: 'OKP', crv, x: toText(Buffer.from(hex, 'hex')) }, format: 'jwk' })
}

function publicHex(key: KeyObject): string {
  return toBytes(key.export({ format: 'jwk' }).x ?? '').toString('hex')
}
