// Deletes idempotency keys that nobody will repeat, with their replies, even if their entity is never used again.
import { briefKeyMsMax } from '../../messaging/retry.ts'
import { parseOnce } from '../../protocol/system-messages.ts'
import { encryptReply, forgetSecret, isEncrypted, mayHaveText } from './encrypted-replies.ts'
import { KeyArchive } from './key-archive.ts'
import { keyId, keepKeysMs } from './key-lookup.ts'
import { entryOf, archivedIn, timedExpiryOf } from './recent-keys.ts'
import type { Cell } from '../../cell/cell.ts'
import type { DurableTimer } from '../delivery-state.ts'
import type { Postponed } from '../../protocol/envelope.ts'
import type { DurableContext } from '../durable-context.ts'
import type { Commit } from '../../contracts/commit.ts'

/** Also begins the keys of the timers that `HandlerAsks` stores. */
export const expiryTimer = '$keys expire 1'

/** The key of the timer for an entity without a state, which has no later write that would drop its keys. */
const timedExpiryTimer = `${expiryTimer} timed`

/** Stages the timer if there is none. @returns the fields of a brief key, unless this actor cannot have one */
export function briefExpiry(
  cell: Cell,
  durable: DurableContext,
): { isBrief: true; expiresMs: number } | undefined {
  const { host, definition } = cell
  if (!definition.isAtomic) return undefined
  const expiresMs = host.clock.wall() + briefKeyMsMax
  if (
    !durable.deliveryState.internal.has(expiryTimer) &&
    durable.stage().timers?.some(({ key }) => key === expiryTimer) !== true
  )
    (durable.stage().timers ??= []).push(expiryTimerAt(expiresMs))
  return { isBrief: true, expiresMs }
}

/** Whether a delivery state has keys that will expire, and no timer for that. */
export function lacksTimedExpiry({ replies = [], timers = [] }: Commit): boolean {
  if (timers.some(({ key }) => key === timedExpiryTimer)) return false
  return archivedIn(replies)?.timed === true || replies.some((row) => timedExpiryOf(row) !== undefined)
}

/** For an entity without a state. Stages the timer if its delivery state needs one. */
export function stageTimedExpiry(cell: Cell, deliveryState: Commit): void {
  const { durable } = cell.extras
  if (durable === undefined || !lacksTimedExpiry(deliveryState)) return
  const { replies = [] } = deliveryState
  const archivedUntilMs = archivedIn(replies)?.timed === true ? cell.host.clock.wall() + keepKeysMs(cell) : 0
  const dueMs = Math.max(archivedUntilMs, ...replies.map((row) => timedExpiryOf(row) ?? 0))
  ;(durable.stage().timers ??= []).push({ ...expiryTimerAt(dueMs), key: timedExpiryTimer })
}

/**
 * For an entity with events that is being forgotten. If its key is used again, the record of the deletion begins the new
 * history and stays for good. So its replies are encrypted, with a secret that expires with their keys.
 */
export function encryptKeptReplies(cell: Cell, { replies = [] }: Commit): void {
  const { durable } = cell.extras
  const plain = replies.flatMap((row) => {
    const entry = entryOf(row)
    if (entry?.expiresMs === undefined || entry.expiresMs === Infinity || isEncrypted(entry)) return []
    return 'reply' in entry && mayHaveText(entry.reply)
      ? { key: row[0], entry, expiresMs: entry.expiresMs }
      : []
  })
  if (durable === undefined || plain.length === 0) return
  // A step's released key is brief, and has its timer already.
  const byStream = Map.groupBy(plain, ({ entry }) => (entry.isBrief === true ? 'brief' : 'timed'))
  if (byStream.has('timed')) stageTimedExpiry(cell, { replies })
  for (const [stream, rows] of byStream) {
    const secret = { stream, expiresMs: Math.max(...rows.map(({ expiresMs }) => expiresMs)) } as const
    for (const { key, entry } of rows) {
      const encrypted = { ...entry, ...encryptReply(cell, durable, entry.reply, secret) }
      ;(durable.stage().replies ??= []).push([key, encrypted])
    }
  }
}

/** The key stays for a while, against a delayed duplicate. One that is archived already stays for good. */
export function releaseKey(cell: Cell, durable: DurableContext, payload: unknown): void {
  const once = parseOnce(payload)
  const { ifMissing, ifRefused } = Object(once?.payload) as Partial<Record<string, true>>
  if (ifMissing === true && durable.atomic?.isMissing !== true) return
  const row = once && durable.deliveryState.keys?.get(keyId(cell, once))
  if (ifRefused === true && (row && entryOf(row))?.round === undefined) return
  const expiry = row && briefExpiry(cell, durable)
  if (row !== undefined && expiry !== undefined)
    durable.stage().replies = [...(durable.stage().replies ?? []), [row[0], { ...entryOf(row), ...expiry }]]
}

/** Handles the timer. If this fails, the timer stays due and fires again. */
export async function expireKeys(cell: Cell, durable: DurableContext): Postponed {
  const { deliveryState, durability } = durable
  try {
    await durable.settle(false)
    const nowMs = cell.host.clock.wall()
    if (briefStreamEndMs(cell, durable) <= nowMs && cell.extras.durable === durable) {
      forgetSecret(durable, 'brief')
      await new KeyArchive(cell.path, durability).clearBrief(nowMs)
    }
    const again: DurableTimer[] = []
    if (
      (deliveryState.internal.get(timedExpiryTimer)?.dueMs ?? Infinity) <= nowMs &&
      cell.extras.durable === durable
    ) {
      forgetSecret(durable, 'timed')
      const isArchiveEmpty = await new KeyArchive(cell.path, durability).clearTimedIfExpired(nowMs)
      deliveryState.keys?.dropTimed(nowMs, isArchiveEmpty)
      // The keys of a later life keep the stream, and with it the secret of the deletion.
      if (!isArchiveEmpty && !cell.definition.keepsState)
        again.push({ ...expiryTimerAt(nowMs + keepKeysMs(cell)), key: timedExpiryTimer })
    }
    if (cell.extras.durable !== durable) return () => 'taken'
    const nextMs = deliveryState.keys?.dropBrief(nowMs)
    if (deliveryState.keys?.capture().length === 0) deliveryState.keys = undefined
    const due = deliveryState.internalOf('keys').filter(({ dueMs }) => dueMs <= nowMs)
    durable.stage().timers = [
      ...due.map(({ key }) => ({ key })),
      ...again,
      nextMs === undefined ? { key: expiryTimer } : expiryTimerAt(nextMs),
    ]
    durable.atomic?.rewrite()
    await durable.settle(false)
  } catch (error) {
    cell.self?.log.warn('Cannot delete expired idempotency keys', error)
  }
  return () => {
    if (cell.accepted === 1) cell.host.passivateSoon(cell)
    return 'taken'
  }
}

/** From when nothing in the stream of brief keys is needed; Infinity if there is no such stream. */
function briefStreamEndMs({ definition }: Cell, { deliveryState: { keys } }: DurableContext): number {
  // With events, the stream also has the secrets of the recent keys' replies.
  if (!definition.keepsState) return keys?.briefUntilMs ?? 0
  return (keys?.justArchived ?? keys?.archived)?.briefUntilMs ?? Infinity
}

export function expiryTimerAt(dueMs: number): DurableTimer {
  return {
    key: expiryTimer,
    name: expiryTimer,
    payload: undefined,
    dueMs,
    periodMs: undefined,
    catchUp: 'once',
  }
}
