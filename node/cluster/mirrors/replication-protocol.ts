// Messages of the replication protocol and their validating codec.
import {
  ascii,
  bytes,
  flag,
  list,
  record,
  variants,
  constant,
  uint,
  fromBytes,
  toBytes,
} from '../../../runtime/base/bytes/schema.ts'
import { isJournalId, journalIdBytesMax } from '../../../runtime/durable/keys/key-archive.ts'
import { path } from '../../../runtime/cluster/state/field-schemas.ts'
import { frameBytesMax } from '../../journal/log/layout.ts'
import type { HomeMark } from '../../../runtime/cluster/commands/command.ts'
import type { BinarySchema } from '../../../runtime/base/bytes/schema.ts'

const format = 1
const journalId = ascii(journalIdBytesMax, isJournalId, 'a path')
/** Actors or roots in one message between nodes. */
export const namesPerMessageMax = 1_024

/** An `open` with this epoch only closes the copy. */
export const closingEpoch = 0

/** An actor to replicate, and its owner epoch for the current home. */
export interface OpenReplica {
  readonly id: string
  readonly epoch: number
}

/** The state of a copy. */
export interface ReplicaStatus {
  /** Whether it accepts records. */
  readonly isOpen: boolean
  /** Of the last numbered record, 0 if there is none. */
  readonly seq: number
  readonly epoch: number
  /** If not open, the epoch that fenced it; 0 if rejected for another reason. */
  readonly fence: number
}

export type ReplicationRequest =
  | { readonly type: 'open'; readonly number: number; readonly actors: readonly OpenReplica[] }
  /** Records as a frame of the log, in order. */
  | { readonly type: 'copy'; readonly number: number; readonly frame: Uint8Array }
  /** Asks the peer to save its diverging records before they are reset. */
  | { readonly type: 'set-aside'; readonly number: number; readonly id: string }
  /** Cluster version 1 only. Declares these roots fully replicated as of the given home epochs. @see Member.mirrorsSince */
  | {
      readonly type: 'hold'
      readonly number: number
      readonly since: number
      readonly roots: readonly HomeMark[]
    }

export type ReplicationResponse =
  | { readonly type: 'opened'; readonly number: number; readonly found: readonly ReplicaStatus[] }
  /** Lists rejected records by their index in the frame. */
  | { readonly type: 'copied'; readonly number: number; readonly refused: readonly number[] }
  | { readonly type: 'held'; readonly number: number; readonly isMirror: boolean }
  | { readonly type: 'saved'; readonly number: number; readonly isSaved: boolean }

export type ReplicationMessage = ReplicationRequest | ReplicationResponse

type Of<T extends ReplicationMessage['type']> = Extract<ReplicationMessage, { readonly type: T }>

const messageSchema: BinarySchema<ReplicationMessage> = variants<ReplicationMessage>({
  open: [
    1,
    record<Of<'open'>>({
      type: constant('open'),
      number: uint(),
      actors: list(record<OpenReplica>({ id: journalId, epoch: uint() }), namesPerMessageMax),
    }),
  ],
  copy: [2, record<Of<'copy'>>({ type: constant('copy'), number: uint(), frame: bytes(frameBytesMax) })],
  hold: [
    3,
    record<Of<'hold'>>({
      type: constant('hold'),
      number: uint(),
      since: uint(),
      roots: list(record<HomeMark>({ top: path, epoch: uint() }), namesPerMessageMax),
    }),
  ],
  opened: [
    4,
    record<Of<'opened'>>({
      type: constant('opened'),
      number: uint(),
      found: list(
        record<ReplicaStatus>({ isOpen: flag, seq: uint(), epoch: uint(), fence: uint() }),
        namesPerMessageMax,
      ),
    }),
  ],
  copied: [
    5,
    record<Of<'copied'>>({ type: constant('copied'), number: uint(), refused: list(uint(), Infinity) }),
  ],
  held: [6, record<Of<'held'>>({ type: constant('held'), number: uint(), isMirror: flag })],
  'set-aside': [7, record<Of<'set-aside'>>({ type: constant('set-aside'), number: uint(), id: journalId })],
  saved: [8, record<Of<'saved'>>({ type: constant('saved'), number: uint(), isSaved: flag })],
})

export function encodeReplicationMessage(message: ReplicationMessage): Uint8Array {
  return toBytes(messageSchema, format, message)
}

/** Never throws. @returns undefined if malformed */
export function decodeReplicationMessage(message: Uint8Array): ReplicationMessage | undefined {
  try {
    return fromBytes(messageSchema, format, message)
  } catch {
    return undefined
  }
}

export function isResponse(message: ReplicationMessage): message is ReplicationResponse {
  return ['opened', 'copied', 'held', 'saved'].includes(message.type)
}
