// Reserved system message names, and parsers for their untrusted payloads.
import { callName } from './call-message.ts'
import { isCount } from '../base/predicates.ts'
import type { StuckFault } from '../contracts/stuck.ts'

/** A reliable message. */
export const reliableName = '$reliable'
/** A cumulative acknowledgement. */
export const ackName = '$ack'
/** An ask with an idempotency key. */
export const onceName = '$once'
/** A durable timer has come due. */
export const reminderName = '$beat'
/** Triggers a commit of received acknowledgements. */
export const arrivedName = '$arrived'
/** Retries or discards the stuck work that an actor holds. */
export const stuckName = '$stuck'
/** Replays or discards a stored dead letter. */
export const letterName = '$dead'
/** Stores the converted state of an entity. */
export const convertName = '$convert'
/** Gives an entity a state from a file. */
export const importName = '$import'
/** A workflow will not repeat the ask with this key, so the key may expire. */
export const releaseName = '$release'
/** Answered by every actor, after the messages before it. With the payload `exists`, a missing entity refuses it. */
export const pingName = '$ping'

/** Returns a durable actor to an earlier state, and is recorded with `revertedEvent`. */
export const revertName = '$revert'
export const revertedEvent = '$reverted'

export interface ReliablePayload {
  /** The sender's path. */
  readonly from: string
  /** Distinguishes successive actors at that path. */
  readonly sender: string
  readonly number: number
  /** Highest sequence number that the sender knows to be acknowledged. */
  readonly settled: number
  readonly name: string
  readonly payload: unknown
  /** An operator has asked for this attempt. */
  readonly isForced?: boolean
}

export interface AckMessage {
  /** The receiver's path. */
  readonly by: string
  readonly sender: string
  readonly upTo: number
  /** The receiver saw an out-of-order message. */
  readonly hasGap: boolean
  /** The message after `upTo` is stuck. */
  readonly fault?: StuckFault
}

export interface OnceMessage {
  readonly key: string
  readonly name: string
  readonly payload: unknown
  /** Scopes the key; empty if the sender names no caller. */
  readonly caller?: string
  /** The key never expires. */
  readonly isLasting?: boolean
  /** An automatic key that does not expire until its step releases it. */
  readonly isKept?: boolean
  /** If the handler changes nothing, the reply is an `UnchangedReply`. */
  readonly reportsNoChange?: boolean
  /** `Owner.round` of the sender. */
  readonly round?: number
  /** `retry` made the key, so nobody repeats it after a reply. */
  readonly isAutomatic?: boolean
  /** Only asks whether the key has had an effect. */
  readonly isProbe?: boolean
}

export interface UnchangedReply {
  readonly $unchanged: readonly [reply: unknown]
}

export interface ReminderPayload {
  readonly key: string
  /** Identifies the firing, so that stale ones can be ignored. */
  readonly dueMs: number
  /** An operator has asked for this attempt. */
  readonly isForced?: boolean
}

export function parseReliable(payload: unknown): ReliablePayload | undefined {
  const { from, sender, number, settled, name } = fieldsOf(payload)
  const isOne =
    isText(from) &&
    isText(sender) &&
    isCount(number) &&
    isCount(settled) &&
    number > settled &&
    (isFree(name) || name === callName)
  // The unchecked field has type `unknown`.
  return isOne ? (payload as ReliablePayload) : undefined
}

export function parseAck(payload: unknown): AckMessage | undefined {
  const { by, sender, upTo, hasGap, fault } = fieldsOf(payload)
  const { code, message, line = '' } = fieldsOf(fault)
  if (fault !== undefined && ![code, message, line].every((text) => typeof text === 'string'))
    return undefined
  const isOne = isText(by) && isText(sender) && isCount(upTo) && typeof hasGap === 'boolean'
  return isOne ? (payload as AckMessage) : undefined
}

export function parseOnce(payload: unknown): OnceMessage | undefined {
  const { key, name, caller = '' } = fieldsOf(payload)
  return isKey(key) && isFree(name) && typeof caller === 'string' ? (payload as OnceMessage) : undefined
}

export function parseReminder(payload: unknown): ReminderPayload | undefined {
  const { key, dueMs } = fieldsOf(payload)
  return isText(key) && typeof dueMs === 'number' ? (payload as ReminderPayload) : undefined
}

/** Characters of an idempotency key. */
export const keyCharactersMax = 128

/** Whether it can be an idempotency key: 1 to 128 printable ASCII characters. */
export function isKey(key: unknown): key is string {
  return typeof key === 'string' && key.length <= keyCharactersMax && /^[\x20-\x7e]+$/.test(key)
}

/** A name that a definition may give to a message. */
function isFree(name: unknown): boolean {
  return typeof name === 'string' && !name.startsWith('$')
}

function fieldsOf(payload: unknown): Readonly<Record<string, unknown>> {
  return typeof payload === 'object' && payload !== null ? (payload as Record<string, unknown>) : {}
}

function isText(value: unknown): boolean {
  return typeof value === 'string' && value !== ''
}

/** The same in every attempt of one firing of a timer. */
export function firingId({ key, dueMs }: Pick<ReminderPayload, 'key' | 'dueMs'>): string {
  return `${reminderName} ${key} ${dueMs}`
}
