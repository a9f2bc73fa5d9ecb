// Stores the master key, encrypted with a passphrase or a key file, and with a recovery code.
import { randomBytes, scrypt } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from 'troupe'
import { messageOf } from '../validation.ts'
import { deriveKey, encrypt, toBytes, toText, tryDecrypt } from './crypto.ts'
import { replaceFile } from './replace-file.ts'

/** The shortest passphrase of a graph, in characters. */
const graphPassphraseLengthMin = 8

interface StoredKeys {
  readonly format: number
  readonly master: string
  /** Present if a passphrase is set. */
  readonly salt?: string
  readonly recovery?: string
}

export class Keyring {
  readonly #path: string
  readonly #keyFile: string

  constructor(folder: string) {
    this.#path = join(folder, 'keys.json')
    this.#keyFile = join(folder, 'device.key')
    if (existsSync(this.#path) || existsSync(join(folder, 'log.sqlite'))) return
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    const key = randomBytes(32)
    replaceFile(this.#keyFile, key)
    this.#write({ format: 1, master: toText(encrypt(key, randomBytes(32))) })
  }

  get hasPassphrase(): boolean {
    return this.#read().salt !== undefined
  }

  /** Returns the master key. Rejects with `graph-locked`. */
  async unlock(passphrase: string | undefined): Promise<Buffer> {
    const { salt, master } = this.#read()
    if (salt === undefined) {
      const key = existsSync(this.#keyFile) ? readFileSync(this.#keyFile) : Buffer.alloc(0)
      return unwrap(key, master, 'device.key is missing or damaged')
    }
    if (passphrase === undefined) throw locked('it needs its passphrase')
    return unwrap(await stretch(passphrase, salt), master, 'the passphrase is wrong')
  }

  recover(code: string): Buffer {
    return unwrap(recoveryKey(code), this.#read().recovery ?? '', 'the recovery code is wrong')
  }

  async setPassphrase(master: Uint8Array, passphrase: string): Promise<void> {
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
    const key = await stretch(passphrase, salt)
    this.#write({ ...this.#read(), salt, master: toText(encrypt(key, master)) })
    rmSync(this.#keyFile, { force: true })
  }

  /** The previous code stops working. */
  createRecoveryCode(master: Uint8Array): string {
    const code = Array.from({ length: 8 }, () => randomBytes(2).toString('hex')).join('-')
    this.#write({ ...this.#read(), recovery: toText(encrypt(recoveryKey(code), master)) })
    return code
  }

  #read(): StoredKeys {
    try {
      const stored = JSON.parse(readFileSync(this.#path, 'utf8')) as StoredKeys
      if (stored.format !== 1) throw new Error(`it has format ${stored.format}`)
      return stored
    } catch (error) {
      throw new Fault('graph-keys-invalid', `Cannot read ${this.#path}: ${messageOf(error)}`, {
        hint: 'Restore the file from a backup, or pair an empty data folder with another device.',
      })
    }
  }

  #write(stored: StoredKeys): void {
    replaceFile(this.#path, JSON.stringify(stored))
  }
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
