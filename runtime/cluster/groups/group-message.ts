// The group gossip protocol. Each node reports only its own entries.
import { fromBytes, flag, list, record, toBytes, variants, uint, constant } from '../../base/bytes/schema.ts'
import * as field from '../state/field-schemas.ts'
import type { BinarySchema } from '../../base/bytes/schema.ts'

/** Changes of groups in one message between nodes. */
export const deltaChangesMax = 1_024
/** Message size limit, which bounds the delay for signals queued behind it. */
export const deltaBytesMax = 65_536

const format = 1

/** A node's latest change for one path in one group. */
export interface GroupChange {
  readonly version: number
  readonly isIn: boolean
  readonly group: string
  readonly path: string
}

/** Advertises the sender's version. */
export interface VersionDigest {
  readonly type: 'have'
  readonly version: number
}

/** Requests the changes after version `from`. */
export interface DeltaRequest {
  readonly type: 'want'
  readonly from: number
  /** The sender needs tombstones after this version; at least `from`. */
  readonly since: number
  /** Continues a full resync. */
  readonly isReset: boolean
}

/** The sender's changes in the version range (`from`, `to`]. */
export interface GroupDelta {
  readonly type: 'news'
  readonly from: number
  readonly to: number
  /** The sender's current version. */
  readonly version: number
  /** Part of a full resync, needed because tombstones were pruned. */
  readonly isReset: boolean
  readonly changes: readonly GroupChange[]
}

/** Asks the receiver to remove its entry, unless it has added that again since `version`. */
export interface Withdrawal extends Omit<GroupChange, 'isIn'> {
  readonly type: 'withdraw'
}

export type GroupMessage = VersionDigest | DeltaRequest | GroupDelta | Withdrawal

export function encodeGroupMessage(message: GroupMessage): Uint8Array {
  return toBytes(shape, format, message)
}

/** Never throws. @returns undefined if malformed */
export function decodeGroupMessage(bytes: Uint8Array): GroupMessage | undefined {
  try {
    const message = fromBytes(shape, format, bytes)
    return message.type === 'news' && !isValidDelta(message) ? undefined : message
  } catch {
    return undefined
  }
}

/** Whether the changes are ordered and within the declared range. */
function isValidDelta({ from, to, version, changes }: GroupDelta): boolean {
  let last = from
  for (const change of changes) {
    if (change.version <= last) return false
    last = change.version
  }
  return last <= to && to <= version
}

const change = record<GroupChange>({ version: uint(), isIn: flag, group: field.path, path: field.path })

const shape: BinarySchema<GroupMessage> = variants<GroupMessage>({
  have: [1, record<VersionDigest>({ type: constant('have'), version: uint() })],
  want: [2, record<DeltaRequest>({ type: constant('want'), from: uint(), since: uint(), isReset: flag })],
  news: [
    3,
    record<GroupDelta>({
      type: constant('news'),
      from: uint(),
      to: uint(),
      version: uint(),
      isReset: flag,
      changes: list(change, deltaChangesMax),
    }),
  ],
  withdraw: [
    4,
    record<Withdrawal>({
      type: constant('withdraw'),
      version: uint(),
      group: field.path,
      path: field.path,
    }),
  ],
})
