// Stores the master key, encrypted with a passphrase or a key file, and with a recovery code.
import { randomBytes, scrypt } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, replaceFile } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { deriveKey, encrypt, toBytes, toText, tryDecrypt } from './crypto.ts'

/** The shortest passphrase of a graph, in characters. */
const graphPassphraseLengthMin = 8

interface StoredKeys {
  readonly format: number
  readonly master: string
  /** Present if a passphrase is set. */
  readonly salt?: string | undefined
  readonly recovery?: string | undefined
  /** The graph's ID. Keys that were written without one get it when they are unlocked. */
  readonly graph?: string
  /** The IDs that the graph had under earlier master keys. */
  readonly replaces?: readonly string[]
  /** Grows with each change. */
  readonly revision?: number
}

/** The content of both key files, as the journal stores it. */
export interface KeyFiles extends StoredKeys {
  readonly graph: string
  readonly revision: number
  /** Present if no passphrase is set. */
  readonly deviceKey?: string | undefined
}

export async function createKeyFiles(passphrase: string | undefined): Promise<KeyFiles> {
  const master = randomBytes(32)
  const identity = { format: 1, graph: graphIdOf(master), revision: 0 }
  if (passphrase !== undefined) return { ...identity, ...(await wrap(master, passphrase)) }
  const key = randomBytes(32)
  return { ...identity, master: toText(encrypt(key, master)), deviceKey: toText(key) }
}

export class Keyring {
  readonly #folder: string
  readonly #path: string
  readonly #keyFile: string

  constructor(folder: string) {
    this.#folder = folder
    this.#path = join(folder, 'keys.json')
    this.#keyFile = join(folder, 'device.key')
  }

  /** Whether the folder has neither keys nor a log. */
  get isNew(): boolean {
    return !existsSync(this.#path) && !existsSync(join(this.#folder, 'log.sqlite'))
  }

  get hasGraphId(): boolean {
    return this.#read().graph !== undefined
  }

  /** Needs keys that have been unlocked once. */
  get files(): KeyFiles {
    const { graph = '', revision = 0, ...stored } = this.#read()
    const deviceKey = stored.salt === undefined ? toText(this.#deviceKey()) : undefined
    return { ...stored, graph, revision, deviceKey }
  }

  replace({ deviceKey, ...stored }: KeyFiles): void {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 })
    if (deviceKey !== undefined) replaceFile(this.#keyFile, toBytes(deviceKey))
    replaceFile(this.#path, JSON.stringify(stored))
    if (deviceKey === undefined) rmSync(this.#keyFile, { force: true })
  }

  get hasPassphrase(): boolean {
    return this.#read().salt !== undefined
  }

  /** Returns the master key. Rejects with `graph-locked`. */
  async unlock(passphrase: string | undefined): Promise<Buffer> {
    const stored = this.#read()
    const master = await this.#unwrap(stored, passphrase)
    if (stored.graph === undefined) this.#change({ graph: graphIdOf(master) })
    // A crash may have interrupted `replace`.
    if (stored.salt !== undefined) rmSync(this.#keyFile, { force: true })
    return master
  }

  recover(code: string): Buffer {
    return unwrap(recoveryKey(code), this.#read().recovery ?? '', 'the recovery code is wrong')
  }

  async setPassphrase(master: Uint8Array, passphrase: string): Promise<void> {
    this.#change({ ...(await wrap(master, passphrase)), graph: graphIdOf(master) })
  }

  /** The previous code stops working. */
  createRecoveryCode(master: Uint8Array): string {
    const code = Array.from({ length: 8 }, () => randomBytes(2).toString('hex')).join('-')
    this.#change({ recovery: toText(encrypt(recoveryKey(code), master)) })
    return code
  }

  #read(): StoredKeys {
    try {
      const stored = JSON.parse(readFileSync(this.#path, 'utf8')) as StoredKeys
      if (stored.format !== 1) throw new Error(`it has format ${stored.format}`)
      return stored
    } catch (error) {
      throw new Fault('graph-keys-invalid', `Cannot read ${this.#path}: ${messageOf(error)}`, {
        hint: 'Move the folder away. The graph app then restores it from the journal.',
      })
    }
  }

  async #unwrap({ salt, master }: StoredKeys, passphrase: string | undefined): Promise<Buffer> {
    if (salt === undefined) return unwrap(this.#deviceKey(), master, 'device.key is missing or damaged')
    if (passphrase === undefined) throw locked('it needs its passphrase')
    return unwrap(await stretch(passphrase, salt), master, 'the passphrase is wrong')
  }

  #deviceKey(): Buffer {
    return existsSync(this.#keyFile) ? readFileSync(this.#keyFile) : Buffer.alloc(0)
  }

  #change(fields: Partial<StoredKeys>): void {
    const files = { ...this.files, ...fields }
    const deviceKey = files.salt === undefined ? files.deviceKey : undefined
    this.replace({ ...files, deviceKey, revision: Math.max(Date.now(), files.revision + 1) })
  }
}

function graphIdOf(master: Uint8Array): string {
  return deriveKey(master, 'graph ID').toString('hex', 0, 8)
}

async function wrap(master: Uint8Array, passphrase: string): Promise<{ salt: string; master: string }> {
  if (passphrase.length < graphPassphraseLengthMin) {
    throw new Fault(
      'passphrase-invalid',
      `A passphrase needs at least ${graphPassphraseLengthMin} characters`,
      {
        hint: 'Use several words.',
      },
    )
  }
  const salt = toText(randomBytes(16))
  return { salt, master: toText(encrypt(await stretch(passphrase, salt), master)) }
}

function recoveryKey(code: string): Buffer {
  return deriveKey(Buffer.from(code.toLowerCase().replace(/[^a-z\d]/g, '')), 'recovery')
}

function stretch(passphrase: string, salt: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const cost = { N: 2 ** 16, r: 8, p: 2, maxmem: 2 ** 27 }
    scrypt(passphrase.normalize('NFKC'), salt, 32, cost, (error, key) =>
      error ? reject(error) : resolve(key),
    )
  })
}

function unwrap(key: Uint8Array, box: string, problem: string): Buffer {
  const master = tryDecrypt(key, toBytes(box))
  if (master === undefined) throw locked(problem)
  return master
}

function locked(problem: string): Fault {
  return new Fault('graph-locked', `The graph is locked: ${problem}`, {
    hint: 'Run "graph unlock" or set TROUPE_GRAPH__PASSPHRASE. With a recovery code, run "graph recover".',
    details: { status: 423 },
  })
}
