// Stores the refusal of an ordered ask under its client and number, so that its retry cannot run after a later ask.
//
// The ask's own key would not do: a user may repeat a refused request with the same `idempotencyKey`, and an ask that an
// access rule has refused may have taken effect in an earlier attempt.
import { keepKeysMs, keyId } from './key-lookup.ts'
import type { Cell } from '../../cell.ts'
import type { Fault } from '../../fault.ts'
import type { AskOrder } from '../../messaging/call-message.ts'
import type { DurableContext } from '../durable-context.ts'
import type { ScopedKey } from './key-lookup.ts'
import type { CachedResult } from './recent-keys.ts'

/** Adds an ask's result to the open record, if it has at most so many bytes. Returns the bytes that it has added. */
export type StageResult = (bytesLeft: number) => number

type Place = Pick<AskOrder, 'client' | 'number'>

/** No message has this name, so no caller's key has the same id. */
const scope = '$refused'

export function refusalKey(cell: Cell, { client, number }: Place): ScopedKey {
  const id = keyId(cell, { name: scope, key: `${client} ${number}`, payload: undefined })
  return { key: id, id }
}

export function keptRefusal(cell: Cell, place: Place, fault: Fault): StageResult {
  return (bytesLeft) => {
    const durable = cell.extrasIfAny?.durable
    if (durable === undefined) return 0
    const bytes = resultBytes(durable, { fault })
    if (bytes > bytesLeft) return 0
    const { key, id } = refusalKey(cell, place)
    const expiresMs = cell.host.clock.wall() + keepKeysMs(cell)
    ;(durable.stage().replies ??= []).push([key, { fault, id, expiresMs }])
    return bytes
  }
}

/** A result that cannot be encoded exceeds every limit. */
export function resultBytes({ durability }: DurableContext, result: CachedResult): number {
  try {
    return durability.codec.encode({ replies: [['', result]] }, 'store a reply').byteLength
  } catch {
    return Infinity
  }
}
