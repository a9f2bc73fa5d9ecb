// Named secrets for apps. No command returns their values.
import { Fault, appSettings, withRetry } from 'troupe'
import { ClusterKey, keyChain, localKey } from './cluster-key.ts'
import { currentKey, keysOf, newKey } from './keyring.ts'
import { checkName, quote, recordId } from './records.ts'
import { store, storePath } from './store/store.ts'
import type { Self } from 'troupe'
import type { Change, KeyRecord, SecretRecord, Table } from './records.ts'
import type { Replica } from './store/replica.ts'

/** The largest secret, in bytes. */
const secretBytesMax = 65_536

export interface SecretInfo {
  readonly name: string
  readonly updatedAt: number
}

export class Vault {
  readonly #replica: Replica

  constructor(replica: Replica) {
    this.#replica = replica
  }

  /** The current value. Rejects with `secret-missing`. */
  async get(name: string): Promise<string> {
    const { secrets, keys } = await this.#replica.latest()
    const secret = secrets.get(name)
    if (secret === undefined) throw missing(name)
    return unseal(name, secret, keys.get(secret.keyId ?? ''))
  }

  async list(): Promise<SecretInfo[]> {
    return [...(await this.#replica.latest()).secrets].map(([name, { updatedAt }]) => ({ name, updatedAt }))
  }

  async set(name: string, value: string): Promise<void> {
    checkName('secret', name)
    if (typeof value !== 'string' || Buffer.byteLength(value) > secretBytesMax) {
      throw new Fault(
        'secret-invalid',
        `The secret ${quote(name)} must be text of up to ${secretBytesMax} bytes`,
        {
          hint: 'Store only the credential.',
        },
      )
    }
    await this.#replica.update((records) => [
      seal(name, { value, updatedAt: this.#replica.clock.wall() }, currentKey(records, 'vault')),
    ])
  }

  /** Encrypts every secret with a new key and deletes the old one, in one write. */
  async rotate(): Promise<{ key: string; secrets: number }> {
    let result = { key: '', secrets: 0 }
    await this.#replica.update((records) => {
      const key = newKey(records, 'vault', this.#replica.clock.wall())
      result = { key: key.id, secrets: records.secrets.size }
      return [
        ...[...records.secrets].map(([name, secret]) => {
          const value = unseal(name, secret, records.keys.get(secret.keyId ?? ''))
          return seal(name, { value, updatedAt: secret.updatedAt }, key)
        }),
        ...keysOf(records, 'vault').map(({ id }): Change => ['keys', id]),
        ['keys', key.id, key],
      ]
    })
    return result
  }

  /** Returns whether the secret existed. */
  async remove(name: string): Promise<boolean> {
    let existed = false
    await this.#replica.update(({ secrets }) => {
      existed = secrets.has(name)
      return [['secrets', name]]
    })
    return existed
  }
}

/** Reads a secret in any thread. Only its ciphertext travels in a message. */
export async function readSecret(self: Pick<Self, 'ref' | 'lookup'>, name: string): Promise<string> {
  const settings = appSettings<object>(self, 'identity')
  const ref = self.lookup(store, storePath)
  const keys = (): Promise<ClusterKey[]> => withRetry(async () => keyChain(localKey(settings)))
  const read = async (table: Table, recordName: string): Promise<unknown> => {
    // Oldest first, because the store may move to a newer key between two requests.
    for (const key of await keys()) {
      const id = recordId(key, table, recordName)
      const encrypted = await ref.ask('get', id, { retry: true })
      if (encrypted !== undefined) return (JSON.parse(key.decrypt(id, encrypted)) as Change)[2]
    }
    return undefined
  }
  for (let lostKeyId: string | undefined; ;) {
    const secret = (await read('secrets', name)) as SecretRecord | undefined
    if (secret === undefined) throw missing(name)
    if (secret.keyId === undefined) return secret.value
    const vaultKey = (await read('keys', secret.keyId)) as KeyRecord | undefined
    if (vaultKey !== undefined || secret.keyId === lostKeyId) return unseal(name, secret, vaultKey)
    // A rotation came between the two reads.
    lostKeyId = secret.keyId
  }
}

/** JSON keeps lone surrogates, which UTF-8 would replace. */
function seal(name: string, secret: SecretRecord, key: KeyRecord | undefined): Change {
  if (key === undefined) return ['secrets', name, secret]
  const value = new ClusterKey(key.secret).encrypt(name, JSON.stringify(secret.value))
  return ['secrets', name, { ...secret, value, keyId: key.id }]
}

function unseal(name: string, { value, keyId }: SecretRecord, key: KeyRecord | undefined): string {
  if (keyId === undefined) return value
  if (key !== undefined) return JSON.parse(new ClusterKey(key.secret).decrypt(name, value)) as string
  throw new Fault(
    'identity-damaged',
    `Cannot decrypt the secret ${quote(name)}: its key ${keyId} is missing`,
    {
      hint: 'Set the secret again, or restore the journal from a backup.',
    },
  )
}

export function missing(name: string): Fault {
  return new Fault('secret-missing', `There is no secret ${quote(name)}`, {
    hint: 'Store it with "secret set".',
    details: { status: 404 },
  })
}
