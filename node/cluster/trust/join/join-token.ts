// Single-use, expiring tokens that let a machine join a cluster.
import { toBase64, toHex } from '../../../../runtime/base/bytes/text-encodings.ts'
import { fromBase64, fromHex } from '../../../../transports/libp2p/identity/byte-text.ts'
import { isClusterId } from '../cluster-id.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { field, readFields, textBytes, textField, timeBytes, timeField, writeFields } from '../tlv.ts'

export interface JoinToken {
  readonly cluster: string
  /** 16 hexadecimal digits. Not a secret. */
  readonly id: string
  /** 32 bytes. The cluster keeps their hash only, and they are never sent. */
  readonly secret: Uint8Array
  /** Hex SHA-256 of the root certificate, which authenticates the server. */
  readonly fingerprint: string
  /** Milliseconds since 1970. */
  readonly endsMs: number
  /** Multiaddrs of join servers. */
  readonly addresses: readonly string[]
}

export const tokenCharactersMax = 4_096
export const tokenAddressesMax = 8
export const tokenAddressCharactersMax = 256
export const tokenIdBytes = 8
export const tokenSecretBytes = 32

/** Encodes a token as a shell-safe string. */
export function writeToken(token: JoinToken): string {
  const fields = new Map([
    [1, textBytes(token.cluster)],
    [2, fromHex(token.id) ?? new Uint8Array(0)],
    [3, token.secret],
    [4, fromHex(token.fingerprint) ?? new Uint8Array(0)],
    [5, timeBytes(token.endsMs)],
    [6, textBytes(token.addresses.join(' '))],
  ])
  return `${prefix}${toBase64(writeFields('', fields), 'base64url')}`
}

/** @throws {Fault} `token-invalid` if truncated or malformed */
export function readToken(text: string): JoinToken {
  const trimmed = text.length <= tokenCharactersMax ? text.trim() : ''
  const bytes = trimmed.startsWith(prefix) ? fromBase64(trimmed.slice(prefix.length), 'base64url') : undefined
  if (bytes === undefined) throw invalid('it is not of the form "troupe-join-1…"')
  try {
    return readFieldsOf(bytes)
  } catch (error) {
    if (Fault.is(error) && error.code === 'join-malformed') throw invalid(error.message)
    throw error
  }
}

const prefix = 'troupe-join-1.'

function readFieldsOf(bytes: Uint8Array): JoinToken {
  const fields = readFields('', bytes, tokenCharactersMax)
  const cluster = textField(fields, 1, 64)
  if (!isClusterId(cluster)) throw invalid('it names no cluster')
  const addresses = textField(fields, 6, tokenAddressesMax * (tokenAddressCharactersMax + 1))
  return {
    cluster,
    id: toHex(field(fields, 2, tokenIdBytes)),
    secret: field(fields, 3, tokenSecretBytes),
    fingerprint: toHex(field(fields, 4, 32)),
    endsMs: timeField(fields, 5),
    addresses: addresses.split(' ').filter((address) => address !== ''),
  }
}

function invalid(reason: string): Fault {
  return new Fault('token-invalid', `Cannot use the join token: ${reason}`, {
    hint: 'Copy the whole token, or make a new one with "cluster token".',
  })
}

export function tokenExpired(endsMs: number): Fault {
  return new Fault(
    'token-expired',
    `Cannot join: the token has expired at ${new Date(endsMs).toISOString()}`,
    {
      hint: 'Make a new token with "cluster token", and compare the clocks of both machines.',
    },
  )
}
