// Makes the replies that an entity with events stores for `retry`, or keeps past `forget`, deletable although its records stay.
// Such a reply is encrypted with a random secret, which is stored in the stream of its kind of keys and expires with them.
import { briefKeyMsMax } from '../../messaging/retry.ts'
import { digestOf } from './digest.ts'
import { KeyArchive, lostReply } from './key-archive.ts'
import type { Cell } from '../../cell/cell.ts'
import type { DurableContext } from '../durable-context.ts'
import type { ExpiringStream } from './key-archive.ts'
import type { KeyEntry } from './recent-keys.ts'

interface Secret {
  readonly id: string
  readonly bytes: Uint8Array
  /** A reply that expires later needs a new secret. */
  readonly expiresMs: number
  readonly stored: Promise<void>
  /** Gives each reply a nonce of its own. Only the incarnation that has made a secret encrypts with it. */
  uses: number
}

const algorithm = 'aes-256-gcm'
const [secretBytes, nonceBytes, tagBytes] = [32, 12, 16]

const secrets = { brief: new WeakMap<DurableContext, Secret>(), timed: new WeakMap<DurableContext, Secret>() }

/** If this needs a new secret, the entity's next records wait until the secret is durable. */
export function encryptReply(
  cell: Cell,
  durable: DurableContext,
  reply: unknown,
  { stream, expiresMs }: { stream: ExpiringStream; expiresMs: number },
): KeyEntry {
  const plain = Uint8Array.from(durable.durability.codec.encode({ replies: [['', reply]] }, 'store a reply'))
  const secret = currentSecret(cell, durable, stream, expiresMs)
  const nonce = Buffer.alloc(nonceBytes)
  nonce.writeUInt32BE(secret.uses++)
  const cipher = process.getBuiltinModule('node:crypto').createCipheriv(algorithm, secret.bytes, nonce)
  const parts = [nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]
  return { reply: new Uint8Array(Buffer.concat(parts)), secretId: secret.id }
}

/** Deleting a reply takes an activation and a write, which a number or a boolean is not worth. */
export function mayHaveText(reply: unknown): boolean {
  return typeof reply === 'string' || (typeof reply === 'object' && reply !== null)
}

export function isEncrypted({ secretId }: KeyEntry): boolean {
  return secretId !== undefined
}

/** Without its secret, the entry still shows that the ask was handled. @throws {Fault} those of `KeyArchive.find` */
export async function decryptReply(
  cell: Cell,
  { durability }: DurableContext,
  entry: KeyEntry,
): Promise<KeyEntry> {
  if (entry.secretId === undefined || !('reply' in entry)) return entry
  const { secretId, reply, ...rest } = entry
  const secret = await new KeyArchive(cell.path, durability).findSecret(secretId)
  if (secret === undefined) return { ...rest, fault: lostReply }
  const bytes = reply as Uint8Array
  const decipher = process
    .getBuiltinModule('node:crypto')
    .createDecipheriv(algorithm, secret, bytes.subarray(0, nonceBytes))
    .setAuthTag(bytes.subarray(-tagBytes))
  const plain = Buffer.concat([decipher.update(bytes.subarray(nonceBytes, -tagBytes)), decipher.final()])
  return { ...rest, reply: durability.codec.decode(new Uint8Array(plain)).replies?.[0]?.[1] }
}

/** Call before the stored secrets are deleted. */
export function forgetSecret(durable: DurableContext, stream: ExpiringStream): void {
  secrets[stream].delete(durable)
}

function currentSecret(
  { host, path }: Cell,
  durable: DurableContext,
  stream: ExpiringStream,
  neededUntilMs: number,
): Secret {
  const nowMs = host.clock.wall()
  const current = secrets[stream].get(durable)
  if (current !== undefined && neededUntilMs <= current.expiresMs) return current
  const { random } = host
  const bytes =
    random.secretBytes?.(secretBytes) ?? Uint8Array.from({ length: secretBytes }, () => random.integer(256))
  const id = digestOf(JSON.stringify([path, 'secret', ...bytes]))
  // A brief secret also serves the replies of the next minutes.
  const expiresMs = neededUntilMs + (stream === 'brief' ? briefKeyMsMax : 0)
  const store = (): Promise<void> =>
    new KeyArchive(path, durable.durability).addSecret(stream, { id, reply: bytes, expiresMs }, nowMs)
  // The stream takes one writer at a time.
  const secret = { id, bytes, expiresMs, stored: current?.stored.then(store) ?? store(), uses: 0 }
  secrets[stream].set(durable, secret)
  durable.atomic?.appendAfter(secret.stored)
  return secret
}
