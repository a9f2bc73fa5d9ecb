// Finds what an actor has stored under an idempotency key: in memory, in a record in flight, or in its archive.
import { KeyFilter } from './key-filter.ts'
import { unwrapped } from '../../protocol/call-message.ts'
import { onceName, parseOnce } from '../../protocol/system-messages.ts'
import { digestOf } from './digest.ts'
import { KeyArchive, lostReply } from './key-archive.ts'
import { archivedKey, entryOf } from './recent-keys.ts'
import { decryptReply, isEncrypted } from './encrypted-replies.ts'
import { isRecord } from '../../base/predicates.ts'
import type { Cell } from '../../cell/cell.ts'
import type { CallMessage, Message } from '../../protocol/call-message.ts'
import type { DurableContext } from '../durable-context.ts'
import type { OnceMessage } from '../../protocol/system-messages.ts'
import type { KeyEntry, KeyRow, RecentKeys } from './recent-keys.ts'

/** How long an actor remembers an idempotency key. */
export const keepKeysMsDefault = 86_400_000
/** Idempotency keys in an actor's memory and snapshots. Older ones are read from the journal. */
export const recentKeysMax = 32
/** Waiting messages whose keys are looked up together. */
const lookAhead = 128
/** Lookups after which reading the whole archive into a filter is likely to pay. */
const lookupsBeforeFilter = 256

export interface ScopedKey {
  readonly key: string
  /** See `KeyEntry.id`. */
  readonly id: string
}

export function keepKeysMs(cell: Cell): number {
  return cell.definition.spec.keepKeysMs ?? keepKeysMsDefault
}

/** @param caller for a message of version 0.1.0, which names none */
export function keyId(cell: Cell, once: OnceMessage, caller = ''): string {
  return digestOf(JSON.stringify([cell.path, once.caller ?? caller, once.name, once.key]))
}

/** Turns a message with a `retryKey` into one with an idempotency key, if it can change an entity. */
export function withRetryKey({ definition }: Cell, message: CallMessage): Message {
  const { name, payload, retryKey: key, metadata } = message
  if (key === undefined) return message
  const caller = metadata?.['caller'] ?? (message.isUntrusted === true ? undefined : message.keyCaller) ?? ''
  if (name === definition.spec.messageWithId && isRecord(payload) && payload['id'] === undefined)
    return { name, payload: { ...payload, id: digestOf(JSON.stringify([caller, key])) } }
  if (!definition.isAtomic || definition.on.handlers.get(name)?.isReadOnly !== false) return message
  return {
    name: onceName,
    payload: { key, name, payload, caller, isAutomatic: true, isKept: message.keepsRetryKey === true },
  }
}

/**
 * Returns the key's durable entries, newest first, and makes room for another.
 * @throws {Fault} those of `KeyArchive`, or that of a record in flight
 */
export function lookUpKey(
  cell: Cell,
  durable: DurableContext,
  key: ScopedKey,
): KeyEntry[] | Promise<KeyEntry[]> {
  const { keys } = durable.deliveryState
  const prefetched = keys?.prefetched?.get(key.id)
  keys?.prefetched?.delete(key.id)
  const isPending = (row: KeyRow): boolean => entryOf(row)?.id === key.id || entryOf(row)?.isLarge === true
  if (durable.gate?.isClosed === true && isInFlight(durable, isPending))
    return durable.gate.opened().then(() => lookUpKey(cell, durable, key))
  if (keys === undefined) return []
  const recent = [keys.get(key.id), keys.getUnscoped(key.key)].flatMap((row) =>
    row === undefined ? [] : (entryOf(row) ?? { fault: lostReply }),
  )
  recent.push(...(prefetched ?? []))
  const isKnown =
    keys.archived === undefined || (prefetched ?? keys.get(key.id)) !== undefined || isFiltered(keys, key.id)
  if (isKnown && !isFull(durable, keys) && !recent.some(isEncrypted)) return recent
  return (async () => {
    const archived = isKnown ? [] : await findArchived(cell, durable, keys, key)
    if (isFull(durable, keys)) {
      // The row that marks the archiving stands for all rows before it.
      await durable.gate?.opened()
      const archive = new KeyArchive(cell.path, durable.durability)
      keys.justArchived = await archive.add(keys, cell.host.clock, keepKeysMs(cell))
    }
    return await Promise.all([...recent, ...archived].map((entry) => decryptReply(cell, durable, entry)))
  })()
}

/** The rows that go before a new key's own. */
export function archivingRows(durable: DurableContext): KeyRow[] {
  const archived = durable.deliveryState.keys?.justArchived
  return archived === undefined || isInFlight(durable, () => true) ? [] : [[archivedKey, archived]]
}

function isFiltered({ archived, filter }: RecentKeys, id: string): boolean {
  return archived?.unscoped === false && filter?.lacks(id) === true
}

function isFull({ ahead }: DurableContext, keys: RecentKeys): boolean {
  // Archiving waits for the records in flight, so a busy entity does it less often.
  const sizeMax = ahead.length > 0 ? 8 * recentKeysMax : recentKeysMax
  return keys.justArchived === undefined && (keys.size >= sizeMax || keys.hasLarge)
}

function isInFlight({ ahead }: DurableContext, matches: (row: KeyRow) => boolean): boolean {
  return ahead.some(({ replies }) => replies?.some(matches))
}

/** Also looks up the keys in the mailbox, whose asks then run without a pause and share a sync. */
async function findArchived(
  cell: Cell,
  durable: DurableContext,
  keys: RecentKeys,
  key: ScopedKey,
): Promise<KeyEntry[]> {
  const { archived } = keys
  if (archived === undefined) return []
  const archive = new KeyArchive(cell.path, durable.durability)
  const find = async (one: ScopedKey): Promise<KeyEntry[]> => {
    const ids = archived.unscoped ? [one.id, archive.unscopedId(one.key)] : [one.id]
    return (await Promise.all(ids.map((id) => archive.find(archived, id)))).flat()
  }
  // A key that is in use now may be archived before its duplicate starts.
  const inUse = new Set([
    key.id,
    ...durable.ahead.flatMap(({ replies = [] }) => replies.map((row) => entryOf(row)?.id)),
  ])
  const waiting = cell.mailbox.peek(lookAhead).flatMap((envelope) => {
    const { name, payload } = withRetryKey(cell, unwrapped(envelope))
    const once = name === onceName ? parseOnce(payload) : undefined
    if (once === undefined) return []
    const id = keyId(cell, once)
    return inUse.has(id) || isFiltered(keys, id) || (keys.get(id) ?? keys.getUnscoped(once.key)) !== undefined
      ? []
      : { key: once.key, id }
  })
  if ((keys.lookups += 1 + waiting.length) >= lookupsBeforeFilter && keys.filter === undefined)
    archive.fill((keys.filter = new KeyFilter())).catch(() => ([keys.filter, keys.lookups] = [undefined, 0]))
  const [own = [], ...others] = await Promise.all([key, ...waiting].map(find))
  keys.prefetched = new Map(waiting.map(({ id }, index) => [id, others[index] ?? []]))
  return own
}
