// Handles an ask once per idempotency key, and answers retries with the stored result.
import { isDiskFull } from '../writes/full-disk.ts'
import { noteStarted, positionOf } from './ask-order.ts'
import { hasTrait } from '../../faults/declaration.ts'
import { stepName } from '../../protocol/transaction-messages.ts'
import { archivingRows, keepKeysMs, keyId, lookUpKey } from './key-lookup.ts'
import {
  carriedBytesMost,
  keptRefusal,
  refusalKey,
  replyBytesMax,
  resultBytes,
  stageEntry,
  stageResult,
} from './kept-results.ts'
import { payloadDigest } from './digest.ts'
import { copyOfReply } from '../../messaging/copy-reply.ts'
import { afterStoredWrites } from '../../protocol/late-fault.ts'
import { drop } from '../../messaging/router.ts'
import { CallEnvelope, Envelope } from '../../protocol/envelope.ts'
import { Fault } from '../../faults/fault.ts'
import { entryOf } from './recent-keys.ts'
import { mayHaveText } from './encrypted-replies.ts'
import { isOutage, isRetried } from '../../protocol/outage.ts'
import { lostReply } from './key-archive.ts'
import { parseOnce } from '../../protocol/system-messages.ts'
import { handlerFault, reportsBug } from '../../handlers/failure-kind.ts'
import { briefKeySuffix } from '../../messaging/retry.ts'
import type { CachedResult, KeyEntry, KeyRow } from './recent-keys.ts'
import type { ClientPosition } from './ask-order.ts'
import type { KeptResult, ResultKey } from './kept-results.ts'
import type { AskOrder } from '../../protocol/call-message.ts'
import type { Cell } from '../../cell/cell.ts'
import type { DurableContext } from '../durable-context.ts'
import type { OnceMessage, UnchangedReply } from '../../protocol/system-messages.ts'
import type { Receipt, Origin, Outcome, Postponed } from '../../protocol/envelope.ts'

export { replyBytesMax }

interface Request extends OnceMessage {
  readonly order?: AskOrder | undefined
  readonly origin: Origin
  readonly id: string
  readonly digest: string
}

/** Unwraps the ask, or answers it if its key is known. */
export function receiveIdempotentAsk(
  cell: Cell,
  outer: Envelope,
): Envelope | Postponed | 'taken' | 'dropped' {
  const once = parseOnce(outer.payload)
  const isOneWay = once?.isAutomatic === true && outer.origin === undefined
  const origin = isOneWay ? oneWayOrigin(cell, once.name) : outer.origin
  // A probe may be about a message that this release no longer has, or that none has had.
  if (
    once === undefined ||
    origin === undefined ||
    !(origin.isAsk || isOneWay) ||
    (once.isProbe !== true && cell.behaviour.find(once.name) === undefined)
  ) {
    drop(
      cell,
      once
        ? new CallEnvelope(new Envelope(cell, once.name, once.payload, outer.from, outer.origin), {
            wrapper: outer,
          })
        : outer,
      'message-unknown',
    )
    return 'dropped'
  }
  const durable = cell.extrasIfAny?.durable
  if (durable === undefined) {
    if (once.isProbe === true) origin.settle(false)
    else origin.refuse(volatile(cell, once.name))
    return 'taken'
  }
  const id = keyId(cell, once, outer.call?.metadata?.['caller'])
  const request = { ...once, origin, id, digest: payloadDigest(once.payload), order: outer.call?.order }
  const proceed = (entries: readonly KeyEntry[]): Envelope | 'taken' => {
    if (once.isProbe === true) {
      origin.settle(entries.some((entry) => !('fault' in entry)))
      return 'taken'
    }
    if (!answerIfKnown(cell, request, [...unstoredReply(cell, request), ...entries]))
      return new Envelope(
        cell,
        once.name,
        once.payload,
        outer.from,
        new IdempotentAsk(cell, durable, request),
      )
    if (cell.behaviour.find(once.name)?.isReadOnly !== true) noteStarted(cell, outer.call)
    if (request.isAutomatic === true) renewKey(cell, durable, [request.key, entries[0]])
    return 'taken'
  }
  const found = lookUpResults(cell, durable, request)
  if (Array.isArray(found)) return proceed(found)
  return found.then(
    (entries) => () => proceed(entries),
    (error: unknown) => () => {
      origin.refuse(keysUnreadable(cell, error))
      return 'taken'
    },
  )
}

/** Stands for the sender of a tell or an offer, which gets no answer. */
function oneWayOrigin(cell: Cell, name: string): Origin {
  return {
    isAsk: false,
    wanted: true,
    cause: undefined,
    settle: () => undefined,
    refuse: ({ message }) => cell.host.events.log('warn', cell, `The tell "${name}" has failed: ${message}`),
  }
}

/** The entries of the ask's key, followed by the refusal of an earlier attempt. */
function lookUpResults(
  cell: Cell,
  durable: DurableContext,
  request: Request,
): KeyEntry[] | Promise<KeyEntry[]> {
  const { order } = request
  if (order === undefined || !positionOf(cell, order).mayBeRepeated(order))
    return lookUpKey(cell, durable, request)
  // The key is looked up last, because the other lookup may prefetch it for a duplicate in the mailbox.
  const withOwn = (refusals: KeyEntry[]): KeyEntry[] | Promise<KeyEntry[]> => {
    const own = lookUpKey(cell, durable, request)
    return Array.isArray(own) ? [...own, ...refusals] : own.then((entries) => [...entries, ...refusals])
  }
  const found = lookUpKey(cell, durable, refusalKey(cell, order))
  return Array.isArray(found) ? withOwn(found) : found.then(withOwn)
}

/** The stored entry of such an ask says only that it was handled. */
function unstoredReply(cell: Cell, { order, id }: Request): KeyEntry[] {
  const [key, result] = (order && positionOf(cell, order).unstored.get(order.number)) ?? []
  return key?.id === id && result !== undefined
    ? [{ ...result, ...(key.digest !== undefined && { digest: key.digest }) }]
    : []
}

/** For a transaction. @returns the receipt of a new key; otherwise the ask has been answered */
export async function checkKey(
  cell: Cell,
  durable: DurableContext,
  once: OnceMessage,
  origin: Origin,
): Promise<Receipt | undefined> {
  try {
    const request = { ...once, origin, id: keyId(cell, once), digest: payloadDigest(once.payload) }
    const isKnown = answerIfKnown(cell, request, await lookUpKey(cell, durable, request))
    return isKnown ? undefined : new IdempotentAsk(cell, durable, request)
  } catch (error) {
    origin.refuse(keysUnreadable(cell, error))
    return undefined
  }
}

/** The handler of a stuck message repeats its asks for as long as it is stuck, so their keys must not expire meanwhile. */
function renewKey(cell: Cell, durable: DurableContext, row: KeyRow): void {
  const entry = entryOf(row)
  const [nowMs, keepMs] = [cell.host.clock.wall(), keepKeysMs(cell)]
  if (entry?.isBrief !== true && (entry?.expiresMs ?? Infinity) < nowMs + keepMs / 2)
    durable.stage().replies = [[row[0], { ...entry, expiresMs: nowMs + keepMs }]]
}

function keysUnreadable(cell: Cell, error: unknown): Fault {
  return Fault.wrap(error, 'journal-failed', `Cannot check the idempotency keys of "${cell.path}"`)
}

function answerIfKnown(cell: Cell, request: Request, entries: readonly KeyEntry[]): boolean {
  const nowMs = cell.host.clock.wall()
  const entry = entries.find(({ expiresMs = Infinity }) => expiresMs > nowMs || request.isLasting === true)
  if (entry === undefined) return false
  const { origin } = request
  if ((entry.digest ?? request.digest) !== request.digest) origin.refuse(keyReused(cell, request))
  else if ((entry.round ?? Infinity) < (request.round ?? 0)) return false
  else if (!('fault' in entry)) origin.settle(copyOfReply(cell, entry.reply))
  else origin.refuse(entry.fault.message === lostReply.message ? replyLost(cell, request) : entry.fault)
  return true
}

class IdempotentAsk implements Origin, Receipt {
  readonly isAsk: boolean
  /** Retrying is up to the caller. */
  readonly willBeRedelivered = false
  readonly isPoisoned = false
  readonly mayRunAhead = true
  readonly #cell: Cell
  readonly #durable: DurableContext
  readonly #request: Request
  readonly #incarnation: number
  readonly #expiresMs: number
  readonly #position: ClientPosition | undefined
  /** The results of earlier asks in this ask's record. They return to the position if that record is not appended. */
  #carried: (readonly [number, KeptResult])[] | undefined
  #isUnchanged = false

  constructor(cell: Cell, durable: DurableContext, request: Request) {
    this.#cell = cell
    this.#durable = durable
    this.#request = request
    this.isAsk = request.origin.isAsk
    this.#incarnation = cell.incarnation
    this.#position = request.order && positionOf(cell, request.order)
    this.#expiresMs =
      request.isLasting === true || request.isKept === true
        ? Infinity
        : cell.host.clock.wall() + keepKeysMs(cell)
    if (durable.atomic !== undefined) return
    ;(durable.stage().replies ??= []).push(...archivingRows(durable))
    this.stage()
    // The reply needs a final commit, regardless of earlier ones.
    durable.isHeld = true
  }

  get id(): string {
    return this.#request.id
  }

  get wanted(): boolean {
    return this.#request.origin.wanted
  }

  get cause(): Envelope | undefined {
    return this.#request.origin.cause
  }

  extend(): Promise<void> | undefined {
    return this.#request.origin.extend?.()
  }

  get receipt(): Receipt {
    return this
  }

  get keepsKeys(): boolean {
    return this.#request.isLasting === true
  }

  stage(): void {
    this.#stage({ fault: lostReply })
  }

  get isOptional(): boolean {
    return this.#request.isAutomatic === true
  }

  get isBrief(): boolean {
    return this.isOptional && this.#request.key.endsWith(briefKeySuffix)
  }

  stageReply(reply: unknown, hasEffects = true): void {
    this.#isUnchanged = !hasEffects && this.#request.reportsNoChange === true
    this.#stageCarried()
    stageResult(this.#cell, this.#durable, [this.#key, { reply: this.#reported(reply) }])
  }

  #reported(reply: unknown): unknown {
    return this.#isUnchanged ? ({ $unchanged: [reply] } satisfies UnchangedReply) : reply
  }

  hadNoEffect(reply: unknown, entityHasData: boolean): void {
    const { order } = this.#request
    if (order === undefined) return
    const kept: KeptResult = [this.#key, { reply }]
    // The other attempt may arrive after the client's next change, and after a failover.
    if (order.isInDoubt === true && entityHasData && !isDiskFull(this.#durable.durability)) {
      this.#stageCarried()
      this.#stageWithoutEffect(order.number, kept)
    } else this.#position?.unrecorded.set(order.number, kept)
  }

  /** Begins the record's keys, with the results of the client's earlier asks that stored none. */
  #stageCarried(): void {
    this.#durable.stage().replies = archivingRows(this.#durable)
    const unrecorded = this.#position?.unrecorded
    if (unrecorded === undefined || unrecorded.size === 0) return
    // The result of a later ask dates from before this change, so that ask must run again.
    this.#carried = [...unrecorded].filter(([number]) => number < (this.#request.order?.number ?? 0))
    let bytesLeft = carriedBytesMost
    for (const [number, kept] of this.#carried) {
      unrecorded.delete(number)
      const bytes = resultBytes(this.#durable, withoutText(kept[1]))
      if (bytes > bytesLeft) continue
      bytesLeft -= bytes
      this.#stageWithoutEffect(number, kept)
    }
  }

  #stageWithoutEffect(number: number, kept: KeptResult): void {
    const [key, result] = kept
    const stored = withoutText(result)
    if (stored !== result) this.#position?.unstored.set(number, kept)
    stageResult(this.#cell, this.#durable, [key, stored])
  }

  #keepPlaceAfter(error: unknown): void {
    const { order } = this.#request
    if (order === undefined) return
    this.#position?.unstored.delete(order.number)
    for (const [number, kept] of this.#carried ?? []) {
      this.#position?.unstored.delete(number)
      this.#position?.unrecorded.set(number, kept)
    }
    const fault = this.#faultOf(error)
    if (hasTrait(fault, 'journal')) return this.#position?.undoStart(order)
    if (isOutage(fault)) return
    const kept: KeptResult = this.isOptional ? [this.#key, { fault }] : keptRefusal(this.#cell, order, fault)
    this.#position?.unrecorded.set(order.number, kept)
  }

  settle(reply: unknown): void {
    this.#request.origin.settle(this.#reported(reply))
  }

  refuse(fault: Fault): void {
    if (this.#request.order !== undefined && isRetried(fault)) this.#position?.interrupt(this.#request.order)
    // A tell that fails in its handler is a dead letter.
    if (this.isAsk) this.#request.origin.refuse(fault)
  }

  failed(): void {
    // `complete` has already decided what to store.
  }

  async complete(outcome: Outcome): Promise<unknown> {
    const durable = this.#durable
    // A workflow acts on a refusal for good, so an entity remembers it against a delayed duplicate.
    if (durable.atomic !== undefined && !('error' in outcome && this.keepsKeys)) {
      if ('error' in outcome) this.#keepPlaceAfter(outcome.error)
      await durable.settle('error' in outcome)
      if ('error' in outcome) throw outcome.error
      return outcome.reply
    }
    durable.isHeld = false
    if (!('error' in outcome)) {
      await this.#storeReply(outcome.reply)
      return outcome.reply
    }
    const { error } = outcome
    const asks = durable.atomic?.open?.asks
    await durable.settle(true)
    if (
      asks !== undefined &&
      this.#cell.incarnation === this.#incarnation &&
      reportsBug(this.#faultOf(error))
    )
      await asks.store(durable, error)
    if (this.#cell.incarnation === this.#incarnation && (this.#isStored || this.#isAnswer(error))) {
      if (durable.atomic !== undefined) durable.stage().replies = archivingRows(durable)
      const round = this.#isStored ? undefined : { round: this.#request.round ?? 0 }
      this.#stage({ ...this.#storable({ fault: this.#faultOf(error) }), ...round })
      await durable.settle(false)
    }
    throw error
  }

  async #storeReply(reply: unknown): Promise<void> {
    const durable = this.#durable
    const { seq } = durable
    const stored = this.#storable({ reply })
    this.#stage(stored)
    await durable.settle(false)
    // Events that the handler did not await have been applied meanwhile, and the reply may be a part of the state.
    const mayDiffer = typeof reply === 'object' && durable.gate === undefined && durable.seq > seq + 1
    if (!mayDiffer || this.#cell.incarnation !== this.#incarnation) return
    const current = this.#storable({ reply })
    if (payloadDigest(current) === payloadDigest(stored)) return
    this.#stage(current)
    await durable.settle(false)
  }

  get #isStored(): boolean {
    const row = this.#durable.deliveryState.keys?.get(this.#request.id)
    const entry = row && entryOf(row)
    return entry?.expiresMs === this.#expiresMs && entry.round === undefined
  }

  get #key(): ResultKey {
    const { key, id, digest } = this.#request
    return { key, id, digest, expiresMs: this.#expiresMs, isBrief: this.isBrief }
  }

  #stage(entry: KeyEntry): void {
    stageEntry(this.#durable, this.#key, entry)
  }

  /** Returns a copy, since a reply may be a part of the state, which later messages change. */
  #storable(result: CachedResult): CachedResult {
    const { codec } = this.#durable.durability
    try {
      const bytes = codec.encode({ replies: [['', result]] }, `store the reply to "${this.#request.name}"`)
      if (bytes.byteLength <= replyBytesMax)
        return codec.decode(Uint8Array.from(bytes)).replies?.[0]?.[1] as CachedResult
    } catch {
      // The first caller still gets the reply.
    }
    return { fault: lostReply }
  }

  /** Expected failures are stored like replies, unless a retry may succeed. */
  #isAnswer(error: unknown): boolean {
    if (Fault.is(error) && (hasTrait(error, 'journal') || error.code === 'handler-failed' || isOutage(error)))
      return false
    return this.#cell.host.supervision.directive(this.#cell, error) === 'resume'
  }

  #faultOf(error: unknown): Fault {
    return handlerFault(afterStoredWrites(this.#cell, error), this.#request.name, this.#cell.path)
  }
}

/** The reply of an ask without effect may have what the state deliberately lacks, such as a decrypted key. */
function withoutText(result: CachedResult): CachedResult {
  return 'fault' in result || !mayHaveText(result.reply) ? result : { fault: lostReply }
}

function volatile(cell: Cell, name: string): Fault {
  return new Fault(
    'actor-volatile',
    `Cannot handle "${name}" once for its key in "${cell.path}": its definition has neither events nor durable`,
    { hint: 'Ask without idempotencyKey, or make the definition durable.' },
  )
}

function replyLost(cell: Cell, { name, key }: Request): Fault {
  return new Fault(
    'reply-lost',
    `Cannot answer "${name}" from "${cell.path}" again: it was handled for key "${key}", but its reply was not stored`,
    { hint: lostReply.hint },
  )
}

function keyReused(cell: Cell, { name, key, isAutomatic }: Request): Fault {
  if (name === stepName)
    return new Fault(
      'key-reused',
      `A transaction with the key "${key}" has already taken effect, on "${cell.path}" and other entities than now`,
      { hint: 'If this call is its retry, treat it as done. Use a new key for a new request.' },
    )
  if (isAutomatic === true)
    return new Fault(
      'key-reused',
      `Cannot ask "${cell.path}" for "${name}": an earlier attempt has already taken effect there, with another payload`,
      {
        hint: 'Keep the time and random values out of the payload. To go on without repeating the ask, catch this fault.',
        details: { isBug: true },
      },
    )
  return new Fault(
    'key-reused',
    `Cannot ask "${cell.path}" for "${name}": the key "${key}" was already used with another payload`,
    { hint: 'Retry with the same payload, or use a new key for a new request.' },
  )
}
