// The secret shared by trusted nodes. It stays out of the journal, which holds only what it has encrypted.
import { createCipheriv, createDecipheriv, createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, replaceFile } from 'troupe'
import type { AppSettings } from 'troupe'

export interface KeyConfig {
  readonly key?: string | undefined
  readonly discard?: string | undefined
}

/** Text with proof that it comes from code on a trusted node. To protect an actor, prefer the option `internal`. */
export interface Signed {
  readonly text: string
  readonly mac: string
}

/** The shortest cluster key, in characters. */
const clusterKeyLengthMin = 32
/** The text of a key that has replaced another is `NEW replaces OLD`, where OLD may have the same form. */
const separator = ' replaces '
const cipherName = 'aes-256-gcm'
const formatVersion = 1
const nonceBytes = 12
const tagBytes = 16

export class ClusterKey {
  /** A public fingerprint. */
  readonly id: string
  /** The key that this one has replaced, if any. Treat it as leaked. */
  readonly previous: ClusterKey | undefined
  readonly #secret: string
  readonly #derived = new Map<string, Buffer>()

  constructor(text: string) {
    const [secret = '', ...earlier] = text.split(separator)
    this.#secret = secret
    this.previous = earlier.length === 0 ? undefined : new ClusterKey(earlier.join(separator))
    this.id = `k${this.derive('id').toString('hex', 0, 8)}`
  }

  /** The cluster's first key. Derive from it what must stay the same when the key is replaced, such as pseudonyms. */
  get original(): ClusterKey {
    return this.previous?.original ?? this
  }

  /** An independent 32-byte key for a purpose. */
  derive(purpose: string): Buffer {
    const key = this.#derived.get(purpose) ?? createHmac('sha256', this.#secret).update(purpose).digest()
    this.#derived.set(purpose, key)
    return key
  }

  sign(purpose: string, text: string): Signed {
    return {
      text,
      mac: createHmac('sha256', this.derive(`mac ${purpose}`))
        .update(text)
        .digest('base64url'),
    }
  }

  /** Returns the text, or throws `message-forbidden`. */
  verify(purpose: string, signed: Signed): string {
    const { text, mac } = Object(signed) as Partial<Signed>
    if (typeof text === 'string' && typeof mac === 'string') {
      const [given, expected] = [Buffer.from(mac), Buffer.from(this.sign(purpose, text).mac)]
      if (given.length === expected.length && timingSafeEqual(given, expected)) return text
    }
    throw new Fault(
      'message-forbidden',
      `Cannot accept "${purpose}": it is not signed with the cluster key`,
      {
        hint: "Use the app's commands instead of sending messages to its actors.",
      },
    )
  }

  /** The result decrypts only under the same label. */
  encrypt(label: string, text: string): string {
    const nonce = randomBytes(nonceBytes)
    const cipher = createCipheriv(cipherName, this.derive('encryption'), nonce).setAAD(Buffer.from(label))
    const parts = [Buffer.of(formatVersion), nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]
    return Buffer.concat(parts).toString('base64')
  }

  /** What a replaced key has encrypted needs `previous.decrypt`, because others may be able to forge it. */
  decrypt(label: string, encrypted: string): string {
    const bytes = Buffer.from(encrypted, 'base64')
    try {
      if (bytes[0] !== formatVersion) throw new Error(`unknown format ${bytes[0]}`)
      const nonce = bytes.subarray(1, 1 + nonceBytes)
      const decipher = createDecipheriv(cipherName, this.derive('encryption'), nonce, {
        authTagLength: tagBytes,
      })
      decipher.setAAD(Buffer.from(label)).setAuthTag(bytes.subarray(-tagBytes))
      return Buffer.concat([
        decipher.update(bytes.subarray(1 + nonceBytes, -tagBytes)),
        decipher.final(),
      ]).toString()
    } catch (cause) {
      throw new Fault('identity-damaged', `Cannot decrypt an identity record: ${(cause as Error).message}`, {
        hint: 'Use the version of Troupe that wrote it, or restore the journal from a backup.',
      })
    }
  }
}

/** A key and all that it has replaced, oldest first. */
export function keyChain(key: ClusterKey | undefined): ClusterKey[] {
  return key === undefined ? [] : [...keyChain(key.previous), key]
}

/** The text of a random key that replaces the one with this text. */
export function successorOf(text: string): string {
  return `${randomBytes(32).toString('base64url')}${separator}${text}`
}

export function readKeyText({ config, dataDir, clusterKey }: AppSettings<KeyConfig>): string | undefined {
  const file = keyFile(dataDir)
  const text = (
    config.key ??
    clusterKey ??
    (existsSync(file) ? readFileSync(file, 'utf8') : undefined)
  )?.trim()
  if (text === undefined || text.split(separator).every(({ length }) => length >= clusterKeyLengthMin))
    return text
  const source = config.key === undefined ? file : 'identity.key'
  throw new Fault(
    'key-invalid',
    `The cluster key in ${source} has fewer than ${clusterKeyLengthMin} characters`,
    {
      hint: 'Restore the key, or for a new cluster generate one with "openssl rand -hex 32".',
    },
  )
}

/** Stores a key durably. A different key that was there is kept under its ID. */
export function writeKeyText(settings: AppSettings<KeyConfig>, text: string): void {
  const file = keyFile(settings.dataDir)
  const previous = readKeyText(settings)
  if (previous !== undefined) replaceFile(`${file}.${new ClusterKey(previous).id}`, `${previous}\n`)
  replaceFile(file, `${text}\n`)
}

/** This node's newest key, or the one with the given ID. Throws `key-unavailable` if it has no such key. */
export function localKey(settings: AppSettings<KeyConfig>, id?: string): ClusterKey {
  const text = readKeyText(settings)
  const key = text === undefined ? undefined : new ClusterKey(text)
  const found = id === undefined ? key : keyChain(key).find((one) => one.id === id)
  if (found !== undefined) return found
  const problem = key === undefined ? 'has no cluster key' : `has the wrong cluster key (${key.id})`
  const lastResort =
    id === undefined ? '' : ` To delete all users and secrets instead, set identity.discard to ${id}.`
  throw new Fault('key-unavailable', `Cannot use identity data: the node "${settings.nodeName}" ${problem}`, {
    hint: `Start a trusted node that has the key, restore apps/identity/cluster.key, or set identity.key.${lastResort}`,
    // A node that has just joined is still fetching the key.
    details: { isTransient: key === undefined },
  })
}

function keyFile(dataDir: string): string {
  return join(dataDir, 'cluster.key')
}
