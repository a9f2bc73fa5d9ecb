// Encodes the leader's address for a joining node, whose seed may not be the leader.
import { addressesMax } from '../../../runtime/cluster/state/member.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'
import type { DialTarget } from '../../../runtime/contracts/transport.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'

export const leaderHintBytesMax = 32_768

export function encodeLeaderHint({ peer, addresses }: Pick<Member, 'peer' | 'addresses'>): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ peer, addresses }))
}

/** Returns undefined if malformed. The peer id is authenticated when dialling. */
export function decodeLeaderHint(bytes: Uint8Array): DialTarget | undefined {
  if (bytes.byteLength > leaderHintBytesMax) return undefined
  const { peer, addresses } = Object(tryParseJson(new TextDecoder().decode(bytes))) as Record<string, unknown>
  if (typeof peer !== 'string' || !Array.isArray(addresses) || addresses.length > addressesMax)
    return undefined
  return addresses.every((one) => typeof one === 'string') ? { peer, addresses } : undefined
}
