// The messages with which nodes measure paths and ask neighbours for routes. They travel as JSON on a session.
import { pathRelaysMax } from './path-policy.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { Path } from './path-policy.ts'

/** Destinations in one route query. */
export const queryPeersMax = 128
const messageBytesMax = 131_072

/** The sender's own working path to a destination; null if it has none to offer. */
export type Offer = readonly [peer: PeerId, path: Path | null]

export type MeshMessage =
  | { readonly type: 'ping'; readonly nonce: number }
  | { readonly type: 'pong'; readonly nonce: number; readonly isBusy: boolean }
  | { readonly type: 'query'; readonly peers: readonly PeerId[] }
  | { readonly type: 'offers'; readonly offers: readonly Offer[] }

const encoder = new TextEncoder()
const decoder = new TextDecoder()

export function encodeJson(value: object): Uint8Array {
  return encoder.encode(JSON.stringify(value))
}

/** Returns an empty object for anything that is not a JSON object. */
export function decodeJson(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(decoder.decode(bytes))) as Record<string, unknown>
  } catch {
    return {}
  }
}

/** Returns undefined if malformed. */
export function decodeMeshMessage(bytes: Uint8Array): MeshMessage | undefined {
  if (bytes.byteLength > messageBytesMax) return undefined
  const { type, nonce, isBusy, peers, offers } = decodeJson(bytes)
  if (type === 'ping' && typeof nonce === 'number') return { type, nonce }
  if (type === 'pong' && typeof nonce === 'number') return { type, nonce, isBusy: isBusy === true }
  if (type === 'query' && isListOf(peers, queryPeersMax, isPeerId)) return { type, peers }
  if (type === 'offers' && isListOf(offers, queryPeersMax, isOffer)) return { type, offers }
  return undefined
}

export function isPeerId(value: unknown): value is PeerId {
  return typeof value === 'string' && /^[ -~]{1,128}$/.test(value)
}

export function isListOf<T>(value: unknown, max: number, isItem: (item: unknown) => item is T): value is T[] {
  return Array.isArray(value) && value.length <= max && value.every((item) => isItem(item))
}

function isOffer(value: unknown): value is Offer {
  if (!Array.isArray(value) || !isPeerId(value[0])) return false
  if (value[1] === null) return true
  const { via, costMs } = Object(value[1]) as Record<string, unknown>
  return isListOf(via, pathRelaysMax, isPeerId) && Number.isFinite(costMs) && Number(costMs) >= 0
}
