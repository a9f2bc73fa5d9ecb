// Adds an ask's result to an entity's record, which may be the record of a later ask; see `ClientPosition.unrecorded`.
import { copyData } from '../../base/copy-data.ts'
import { encryptReply, mayHaveText } from './encrypted-replies.ts'
import { briefExpiry } from './key-expiry.ts'
import { keepKeysMs, keyId } from './key-lookup.ts'
import { entryOf } from './recent-keys.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Fault } from '../../faults/fault.ts'
import type { AskOrder } from '../../protocol/call-message.ts'
import type { DurableContext } from '../durable-context.ts'
import type { ScopedKey } from './key-lookup.ts'
import type { CachedResult, KeyEntry, KeyRow } from './recent-keys.ts'

/** Largest reply that an actor of `defineActor` stores with an idempotency key, in bytes. For a larger one only the key is stored. */
export const replyBytesMax = 16_384

/** Bytes of earlier asks' results that one record or one handoff takes along. */
export const carriedBytesMost = 262_144

export interface ResultKey extends ScopedKey {
  readonly digest?: string
  readonly expiresMs: number
  readonly isBrief: boolean
}

export type KeptResult = readonly [key: ResultKey, result: CachedResult]

type Place = Pick<AskOrder, 'client' | 'number'>

/** No message has this name, so no caller's key has the same id. */
const refusalScope = '$refused'

/**
 * Names a refusal by its client and number. The ask's own key would not do: a user may repeat a refused request with the
 * same `idempotencyKey`, and an ask that an access rule has refused may have taken effect in an earlier attempt.
 */
export function refusalKey(cell: Cell, { client, number }: Place): ScopedKey {
  const id = keyId(cell, { name: refusalScope, key: `${client} ${number}`, payload: undefined })
  return { key: id, id }
}

export function keptRefusal(cell: Cell, place: Place, fault: Fault): KeptResult {
  const expiresMs = cell.host.clock.wall() + keepKeysMs(cell)
  return [{ ...refusalKey(cell, place), expiresMs, isBrief: false }, { fault }]
}

export function stageResult(cell: Cell, durable: DurableContext, [key, result]: KeptResult): void {
  if ('fault' in result)
    return stageEntry(durable, key, { ...result, ...(key.isBrief && briefExpiry(cell, durable)) })
  const { reply } = result
  const { codec } = durable.durability
  const isSmall = typeof reply !== 'object' && (typeof reply !== 'string' || reply.length < replyBytesMax)
  const isLarge =
    !isSmall && codec.encode({ replies: [['', reply]] }, 'store a reply').byteLength > replyBytesMax
  const expiry = mayHaveText(reply) && key.isBrief ? briefExpiry(cell, durable) : undefined
  const stored =
    expiry === undefined || cell.definition.keepsState
      ? { reply: copyData(reply) }
      : encryptReply(cell, durable, reply, { stream: 'brief', expiresMs: expiry.expiresMs })
  stageEntry(durable, key, { ...stored, ...(isLarge && { isLarge }), ...expiry })
}

export function stageEntry(
  durable: DurableContext,
  { key, id, digest, expiresMs }: ResultKey,
  entry: KeyEntry,
): void {
  const staged = durable.stage()
  const row: KeyRow = [
    key,
    { ...entry, id, ...(digest !== undefined && { digest }), expiresMs: entry.expiresMs ?? expiresMs },
  ]
  staged.replies = [...(staged.replies ?? []).filter((other) => entryOf(other)?.id !== id), row]
}

/** A result that cannot be encoded exceeds every limit. */
export function resultBytes({ durability }: DurableContext, result: CachedResult): number {
  try {
    return durability.codec.encode({ replies: [['', result]] }, 'store a reply').byteLength
  } catch {
    return Infinity
  }
}
