// The frames of the sync protocol, and their validation.
import { unpack } from 'msgpackr'
import { Fault } from 'troupe'
import * as v from 'valibot'
import { choice, list, matching, whole } from '../../shared/schemas.ts'
import { isFeedName } from '../store/feed-names.ts'
import { name, names, text, Validator } from '../validation.ts'
import type { ChunkRequest, ChunkResponse } from '../attachments/chunk-store.ts'
import type { Peer } from '../keys/roster.ts'
import type { Entry } from '../store/feed-log.ts'

/** The most feeds that a graph device requests: one per device, two per device or contact, and their continuations. */
const graphFeedsMax = 65_536
/** The largest encrypted entry that a graph device accepts, which must fit in a journal record. */
const graphEntryBytesMax = 15_728_640
/** The most entries in one frame of graph sync. */
export const graphFrameEntriesMax = 256

/** Asks for the entries after these heads, now and as they appear. It replaces the previous request. */
export interface WantFrame {
  readonly kind: 'want'
  readonly heads: [feed: string, sequence: number][]
  /** Admits the sender to a relay. */
  readonly token: string
  /** Absent from release 0.1, which cannot read later edits. */
  readonly mergesWords?: boolean
  /** Absent from releases 0.1 and 0.2, which know neither format 3 nor the frames for chunks. */
  readonly hasChunks?: boolean
}

/** A relay forwards it to the device `to`. */
export interface PairFrame {
  readonly kind: 'pair'
  readonly to: string
  readonly box: Uint8Array
}

/** What each side of a pairing signs. */
export interface Introduction {
  readonly peer: Peer
  /** The devices of its graph, in the order of their pairing. */
  readonly seniority: readonly string[]
  readonly hasMembers: boolean
}

export type Frame =
  | WantFrame
  | PairFrame
  // `hasMore` announces another batch. Releases up to 0.3 neither send nor read it.
  | { kind: 'entries'; entries: Entry[]; hasMore?: boolean }
  | ({ kind: 'chunk-request' } & ChunkRequest)
  | ({ kind: 'chunk-response' } & ChunkResponse)
  | { kind: 'ack' }
  | { kind: 'presence'; online: string[] }
  | { kind: 'problem'; message: string }

/** An authenticated stream of frames. */
export interface Channel {
  readonly peer: string
  read(): Promise<Uint8Array>
  write(bytes: Uint8Array): Promise<void>
  close(): void
}

const check = new Validator(
  (problem) =>
    new Fault('graph-frame-invalid', `A peer sent invalid data: ${problem}`, {
      hint: 'Run the same release of Troupe on all devices.',
    }),
)

const key = matching(/^[\da-f]{64}$/, 'must be a public key')
const bytes = v.instance(Uint8Array, 'must be bytes')
const box = v.optional(
  v.pipe(
    v.nullable(bytes),
    v.transform((given) => given ?? undefined),
  ),
  null,
)
const isTrue = v.optional(v.fallback(v.boolean(), false), false)
const feed = v.custom<string>(
  (given) => typeof given === 'string' && isFeedName(given),
  'must be the name of a feed',
)
const entry = v.object({
  feed,
  sequence: whole(0),
  keyId: name,
  body: v.pipe(bytes, v.maxLength(graphEntryBytesMax, `must have at most ${graphEntryBytesMax} bytes`)),
  signature: bytes,
})
// A later release may add fields, so unknown ones are dropped and not refused.
const frameSchema = v.variant(
  'kind',
  [
    v.object({ kind: v.literal('ack') }),
    v.object({
      kind: v.literal('want'),
      heads: list(v.strictTuple([feed, whole(0)], 'must be a feed and a sequence number'), graphFeedsMax),
      token: text(),
      mergesWords: isTrue,
      hasChunks: isTrue,
    }),
    v.object({ kind: v.literal('chunk-request'), op: choice(['has', 'get', 'put', 'drop']), name: key, box }),
    v.object({ kind: v.literal('chunk-response'), isStored: isTrue, box }),
    v.object({ kind: v.literal('entries'), entries: list(entry, graphFrameEntriesMax), hasMore: isTrue }),
    v.object({ kind: v.literal('presence'), online: names }),
    v.object({ kind: v.literal('problem'), message: name }),
    v.object({ kind: v.literal('pair'), to: key, box: bytes }),
  ],
  'is unknown',
)
const peer = v.object({ id: key, name, exchangeKey: key, addresses: names })
const introduction = v.object({ peer, seniority: list(key, graphFeedsMax), hasMembers: isTrue })

export function parseFrame(packed: Uint8Array): Frame {
  return check.parse(frameSchema, unpack(packed), 'frame')
}

export function parsePeer(value: unknown): Peer {
  return check.parse(peer, value, 'peer')
}

export function parseSigned(value: unknown): { body: Uint8Array; signature: Uint8Array } {
  return check.parse(v.object({ body: bytes, signature: bytes }), value, 'pairing')
}

export function parseIntroduction(value: unknown): Introduction {
  return check.parse(introduction, value, 'introduction')
}
