// The frames of the sync protocol, and their validation.
import { unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { isFeedName } from '../store/feed-names.ts'
import { Validator } from '../validation.ts'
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

export function parseFrame(bytes: Uint8Array): Frame {
  const frame = check.object(unpack(bytes), 'a frame')
  const { kind } = frame
  switch (kind) {
    case 'ack':
      return { kind }
    case 'want':
      return {
        kind,
        heads: check.list(frame['heads'], 'heads', graphFeedsMax).map(parseHead),
        token: check.text(frame['token'], 'token'),
        mergesWords: frame['mergesWords'] === true,
        hasChunks: frame['hasChunks'] === true,
      }
    case 'chunk-request': {
      const op = (['has', 'get', 'put', 'drop'] as const).find((known) => known === frame['op'])
      if (op === undefined) throw check.fault('the request for a chunk is unknown')
      return {
        kind,
        op,
        name: parseKey(frame['name']),
        box: frame['box'] ? parseBytes(frame['box']) : undefined,
      }
    }
    case 'chunk-response':
      return {
        kind,
        isStored: frame['isStored'] === true,
        box: frame['box'] ? parseBytes(frame['box']) : undefined,
      }
    case 'entries':
      return {
        kind,
        entries: check.list(frame['entries'], 'entries', graphFrameEntriesMax).map(parseEntry),
        ...(frame['hasMore'] === true && { hasMore: true }),
      }
    case 'presence':
      return { kind, online: check.names(frame['online'], 'online') }
    case 'problem':
      return { kind, message: check.name(frame['message'], 'message') }
    case 'pair':
      return { kind, to: parseKey(frame['to']), box: parseBytes(frame['box']) }
    default:
      throw check.fault('the kind of frame is unknown')
  }
}

export function parsePeer(value: unknown): Peer {
  const { id, name, exchangeKey, addresses } = check.object(value, 'a peer')
  return {
    id: parseKey(id),
    name: check.name(name, 'name'),
    exchangeKey: parseKey(exchangeKey),
    addresses: check.names(addresses, 'addresses'),
  }
}

export function parseSigned(value: unknown): { body: Uint8Array; signature: Uint8Array } {
  const { body, signature } = check.object(value, 'a pairing message')
  return { body: parseBytes(body), signature: parseBytes(signature) }
}

export function parseIntroduction(value: unknown): Introduction {
  const { peer, seniority, hasMembers } = check.object(value, 'an introduction')
  return {
    peer: parsePeer(peer),
    seniority: check.list(seniority, 'seniority', graphFeedsMax).map(parseKey),
    hasMembers: hasMembers === true,
  }
}

function parseHead(head: unknown): [string, number] {
  const [feed, sequence] = check.list(head, 'a head', 2)
  if (typeof feed !== 'string' || !isFeedName(feed)) throw check.fault('a feed name is malformed')
  return [feed, check.count(sequence, 'sequence')]
}

function parseEntry(value: unknown): Entry {
  const entry = check.object(value, 'an entry')
  const [feed, sequence] = parseHead([entry['feed'], entry['sequence']])
  const body = parseBytes(entry['body'])
  if (body.length > graphEntryBytesMax)
    throw check.fault(`an entry has more than ${graphEntryBytesMax} bytes`)
  return {
    feed,
    sequence,
    keyId: check.name(entry['keyId'], 'keyId'),
    body,
    signature: parseBytes(entry['signature']),
  }
}

function parseKey(value: unknown): string {
  if (typeof value === 'string' && /^[\da-f]{64}$/.test(value)) return value
  throw check.fault('a public key is malformed')
}

function parseBytes(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value
  throw check.fault('bytes were expected')
}
