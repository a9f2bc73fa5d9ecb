// `backup.json`, the only object that is not encrypted, and the keys that it gives together with the passphrase.
import { randomBytes } from 'node:crypto'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { FileCipher, saltBytes, scryptPowerDefault } from '../../../cluster/trust/file-cipher.ts'
import { isSealedKey } from '../identity-key.ts'
import { backupDamaged, backupNewer } from '../manifest.ts'
import { toBase64 } from '../../../../runtime/base/bytes/text-encodings.ts'

export const headerName = 'backup.json'
/** Format 2 adds `earlier`. A backup whose passphrase was never changed has format 1. */
const newestFormat = 2

interface KeyRecipe {
  readonly passphrase: string
  readonly salt: string
  readonly power: number
}

interface Key {
  readonly recipe: KeyRecipe
  readonly cipher: FileCipher
}

export class ArchiveKeys {
  /** The text of `backup.json`. */
  readonly header: string
  readonly #current: Key
  /** Newest first. They decrypt the objects from before a change of the passphrase. */
  readonly #earlier: readonly Key[]

  private constructor(header: string, current: Key, earlier: readonly Key[]) {
    this.header = header
    this.#current = current
    this.#earlier = earlier
  }

  /** @param replaced stays readable with the new passphrase */
  static async create(passphrase: string, replaced?: ArchiveKeys): Promise<ArchiveKeys> {
    const [salt, power] = [randomBytes(saltBytes).toString('base64'), scryptPowerDefault]
    const key = await derive({ passphrase, salt, power })
    const header = { format: 1, salt, power, sealed: toBase64(key.cipher.check) }
    if (replaced === undefined) return new ArchiveKeys(JSON.stringify(header), key, [])
    const keys = [replaced.#current, ...replaced.#earlier]
    const recipes = Buffer.from(JSON.stringify(keys.map(({ recipe }) => recipe)))
    const earlier = toBase64(key.cipher.encrypt(headerName, recipes))
    return new ArchiveKeys(JSON.stringify({ ...header, format: newestFormat, earlier }), key, keys)
  }

  /** Uses the first passphrase that fits. @throws {Fault} `backup-damaged` `backup-newer` `passphrase-wrong` */
  static async read(location: string, header: string, passphrases: readonly string[]): Promise<ArchiveKeys> {
    const altered = (): never => {
      throw backupDamaged(location, `${headerName} was altered`)
    }
    const fields = Object(await Promise.try(JSON.parse, header).catch(altered)) as Record<string, unknown>
    const { format, earlier } = fields
    if (typeof format === 'number' && format > newestFormat) throw backupNewer(format, newestFormat)
    const params = { ...fields, format: format === newestFormat ? 1 : format }
    if (!isSealedKey(params)) return altered()
    for (const passphrase of passphrases) {
      const key = await derive({ passphrase, salt: params.salt, power: params.power })
      if (toBase64(key.cipher.check) !== params.sealed) continue
      return new ArchiveKeys(
        header,
        key,
        format === 1 ? [] : await earlierKeys(key, String(earlier)).catch(altered),
      )
    }
    throw new Fault(
      'passphrase-wrong',
      `Cannot decrypt ${location}: the passphrase is wrong, or ${headerName} was altered`,
      {
        hint: "Give the backup's current passphrase on every node. To change it, also pass --backup-previous-passphrase-file.",
      },
    )
  }

  usesPassphrase(passphrase: string): boolean {
    return this.#current.recipe.passphrase === passphrase
  }

  encrypt(name: string, bytes: Uint8Array): Uint8Array {
    return this.#current.cipher.encrypt(name, bytes)
  }

  /** Undefined if the object was altered or renamed. */
  decrypt(name: string, sealed: Uint8Array): Uint8Array | undefined {
    for (const { cipher } of [this.#current, ...this.#earlier]) {
      try {
        return cipher.decrypt(name, sealed)
      } catch {
        // An earlier key may fit.
      }
    }
    return undefined
  }
}

async function earlierKeys({ cipher }: Key, sealed: string): Promise<Key[]> {
  const text = Buffer.from(cipher.decrypt(headerName, Buffer.from(sealed, 'base64'))).toString()
  return await Array.fromAsync(JSON.parse(text) as KeyRecipe[], derive)
}

async function derive(recipe: KeyRecipe): Promise<Key> {
  const params = { cluster: 'archive', salt: Buffer.from(recipe.salt, 'base64'), power: recipe.power }
  return { recipe, cipher: await FileCipher.derive(recipe.passphrase, params) }
}
