// The trust folder: a node's encrypted identity files, written atomically and durably.
import { replaceDurably } from '../../../runtime/contracts/disk-writes.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { secretBytes } from '../../../transports/libp2p/identity/keys.ts'
import { isClusterId } from './cluster-id.ts'
import { field, readFields, textBytes, textField, writeFields } from './tlv.ts'
import {
  checkBytes,
  damaged,
  saltBytes,
  FileCipher,
  scryptPowerBounds,
  scryptPowerDefault,
} from './file-cipher.ts'
import { checkPassphrase } from './passphrase.ts'
import { ignoreMissing, readBytes } from '../../../runtime/contracts/disk-reads.ts'
import type { DiskLock, DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { PathGuard } from './path-guard.ts'
import type { KeyDerivationParams } from './file-cipher.ts'

export interface TrustFolderOptions {
  readonly disk: DurableDisk
  readonly guard: PathGuard
  /** See `passphraseFrom` for one in a file. */
  readonly passphrase: string
  /** Tried if `passphrase` does not open the folder; see `passphrasesFrom`. */
  readonly legacyPassphrase?: string | undefined
  /** For a new folder; see `scryptPowerDefault`. */
  readonly scryptPower?: number | undefined
  /** Called when `open` has started key derivation on another thread. */
  readonly deriving?: () => void
}

/** Bytes of one encrypted file in a node's trust folder. */
export const trustFileBytesMax: number = 65_536

/**
 * An owner-only folder with one level of subfolders. Writes are atomic. Processes may write different files
 * concurrently; writing the same file requires the lock.
 */
export class TrustFolder {
  readonly path: string
  readonly cluster: string
  readonly #disk: DurableDisk
  readonly #guard: PathGuard
  readonly #cipher: FileCipher

  private constructor(
    path: string,
    cluster: string,
    cipher: FileCipher,
    { disk, guard }: TrustFolderOptions,
  ) {
    this.path = path
    this.cluster = cluster
    this.#cipher = cipher
    this.#disk = disk
    this.#guard = guard
  }

  /**
   * Makes the folder of a node of that cluster.
   * @throws {Fault} `trust-taken` · `passphrase-invalid` · `key-exposed` · `disk-failed`
   */
  static async make(path: string, cluster: string, options: TrustFolderOptions): Promise<TrustFolder> {
    checkPassphrase(options.passphrase)
    const { disk, guard, scryptPower = scryptPowerDefault } = options
    await disk.makeFolder(path)
    await guard.check(path, 'folder')
    const params: KeyDerivationParams = { cluster, salt: secretBytes(saltBytes), power: scryptPower }
    const cipher = await FileCipher.derive(options.passphrase, params)
    const lock = await disk.lock(path)
    try {
      if ((await disk.names(path)).includes(headName)) throw taken(path)
      await put(disk, path, headName, writeHead(params, cipher.check))
    } finally {
      await lock.release()
    }
    return new TrustFolder(path, cluster, cipher, options)
  }

  /** @throws {Fault} `trust-missing` · `trust-damaged` · `passphrase-wrong` · `key-exposed` · `disk-failed` */
  static async open(path: string, options: TrustFolderOptions): Promise<TrustFolder> {
    const { disk, guard, passphrase, legacyPassphrase = passphrase } = options
    await guard.check(path, 'folder')
    await guard.check(`${path}/${headName}`, 'file')
    const bytes = await get(disk, `${path}/${headName}`)
    if (bytes === undefined) throw trustMissing(path)
    const { recipe: params, check } = readHead(bytes)
    const sealing = FileCipher.derive(passphrase, params)
    options.deriving?.()
    let cipher = await sealing
    if (!cipher.hasCheck(check) && legacyPassphrase !== passphrase)
      cipher = await FileCipher.derive(legacyPassphrase, params)
    if (!cipher.hasCheck(check)) throw wrongPassphrase(path)
    return new TrustFolder(path, params.cluster, cipher, options)
  }

  /**
   * Decrypts a file; undefined if it is missing.
   * @throws {Fault} `trust-damaged` · `key-exposed` · `disk-failed`
   */
  async read(name: string): Promise<Uint8Array | undefined> {
    const whole = `${this.path}/${name}${ending}`
    await this.#guard.check(whole, 'file')
    const sealed = await get(this.#disk, whole)
    return sealed === undefined ? undefined : this.#cipher.decrypt(name, sealed)
  }

  /**
   * Durable on return.
   * @throws {Fault} `key-exposed` · `disk-failed`
   */
  async write(name: string, bytes: Uint8Array): Promise<void> {
    const slash = name.lastIndexOf('/')
    const folder = slash === -1 ? this.path : `${this.path}/${name.slice(0, slash)}`
    if (slash !== -1) await this.#disk.makeFolder(folder)
    await this.#guard.check(folder, 'folder')
    await put(this.#disk, folder, `${name.slice(slash + 1)}${ending}`, this.#cipher.encrypt(name, bytes))
  }

  /** Does nothing if it is not there. */
  async remove(name: string): Promise<void> {
    await this.#disk.remove(`${this.path}/${name}${ending}`).catch(ignoreMissing)
  }

  /** Lists a subfolder's files, sorted, without temporary files. */
  async names(folder: string): Promise<string[]> {
    const names = (await this.#disk.names(`${this.path}/${folder}`).catch(ignoreMissing)) ?? []
    return names.filter((name) => name.endsWith(ending)).map((name) => name.slice(0, -ending.length))
  }

  /**
   * Takes the exclusive lock, which a node holds while it runs or joins.
   * @throws {Fault} `folder-locked`
   */
  lock(): Promise<DiskLock> {
    return this.#disk.lock(this.path)
  }
}

const headName = 'cluster'
const headKind = 'troupe trust 1\n'
const ending = '.sealed'
const temporary = '.new'

function writeHead({ cluster, salt, power }: KeyDerivationParams, check: Uint8Array): Uint8Array {
  return writeFields(
    headKind,
    new Map([
      [1, textBytes(cluster)],
      [2, salt],
      [3, Uint8Array.of(power)],
      [4, check],
    ]),
  )
}

function readHead(bytes: Uint8Array): { readonly recipe: KeyDerivationParams; readonly check: Uint8Array } {
  try {
    const fields = readFields(headKind, bytes, trustFileBytesMax)
    const cluster = textField(fields, 1, 64)
    const [power = 0] = field(fields, 3, 1)
    const [min, max] = scryptPowerBounds
    if (!isClusterId(cluster) || power < min || power > max)
      throw damaged(headName, 'its values are out of bounds')
    return {
      recipe: { cluster, salt: field(fields, 2, saltBytes), power },
      check: field(fields, 4, checkBytes),
    }
  } catch (error) {
    if (Fault.is(error) && error.code === 'join-malformed') throw damaged(headName, error.message)
    throw error
  }
}

function put(disk: DurableDisk, folder: string, name: string, bytes: Uint8Array): Promise<void> {
  const beside = `${name}.${Buffer.from(secretBytes(8)).toString('hex')}${temporary}`
  return replaceDurably(disk, folder, name, bytes, beside)
}

async function get(disk: DurableDisk, path: string): Promise<Uint8Array | undefined> {
  const bytes = await readBytes(disk, path, trustFileBytesMax + 1).catch(ignoreMissing)
  if (bytes === undefined) return undefined
  if (bytes.length > trustFileBytesMax) throw damaged(path, `it has more than ${trustFileBytesMax} bytes`)
  return new Uint8Array(bytes)
}

function taken(path: string): Fault {
  return new Fault(
    'trust-taken',
    `Cannot create a trust folder in "${escapeText(path, 300)}": one already exists`,
    {
      hint: 'Choose another folder, or move this one away if the node is to leave its cluster.',
      details: { path },
    },
  )
}

export function trustMissing(path: string): Fault {
  return new Fault(
    'trust-missing',
    `Cannot open the trust folder "${escapeText(path, 300)}": it does not exist`,
    {
      hint: 'Found a cluster with "cluster init", or join one with "cluster join TOKEN".',
      details: { path },
    },
  )
}

function wrongPassphrase(path: string): Fault {
  return new Fault(
    'passphrase-wrong',
    `Cannot open the trust folder "${escapeText(path, 300)}": wrong passphrase`,
    {
      hint: 'Use the passphrase that the folder was created with; its keys cannot be read without it. If the passphrase is right, the file "cluster" is damaged: restore the folder from a backup.',
      details: { path },
    },
  )
}
