// Maps OpenSSL handshake errors to fault codes.
import { Fault } from '../../../runtime/faults/fault.ts'
import { malformed } from './der-reader.ts'

const hints = {
  expired: 'Check the clocks of both machines, then renew the certificate or join the node again.',
  channel: 'Use the same version of Troupe, and a Node.js with OpenSSL 3.5 or later, on both ends.',
}

/**
 * Classifies a server's 'tlsClientError' (pass its socket) or a client's 'error'.
 * @returns a fault `certificate-invalid` · `certificate-expired` · `group-classical` · `handshake-failed` for all
 * else
 */
export function handshakeFault(
  error: unknown,
  socket?: { readonly authorizationError?: Error | string | null },
): Fault {
  const chainError = reasonOf(socket?.authorizationError)
  if (chainError !== undefined) return refusedChain(chainError)
  const code = reasonOf(error) ?? 'no code'
  if (validityCodes.has(code) || chainCodes.has(code) || code.includes('DID_NOT_RETURN_A_CERTIFICATE'))
    return refusedChain(code)
  if (channelCodes.some((part) => code.includes(part))) return classicalChannel(code)
  return new Fault('handshake-failed', `Cannot finish the TLS handshake: it ended with ${code}`, {
    hint: 'Check the fault on the peer, and that the address belongs to a Troupe node.',
    details: { code },
    cause: error,
  })
}

/** The fault for a certificate chain that OpenSSL rejected. */
export function refusedChain(reason: unknown): Fault {
  const code = reasonOf(reason) ?? 'no certificate was presented'
  return validityCodes.has(code) ? certificateExpired(code) : malformed(`OpenSSL rejected its chain: ${code}`)
}

export function certificateExpired(state: string): Fault {
  return new Fault('certificate-expired', `Cannot verify the certificate: ${state}`, { hint: hints.expired })
}

export function classicalChannel(state: string): Fault {
  return new Fault(
    'group-classical',
    `Cannot use the channel: it is not TLS 1.3 with X25519MLKEM768, but ${state}`,
    {
      hint: hints.channel,
    },
  )
}

const validityCodes = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID'])

/** The codes of X509_verify_cert that Node.js names. */
const chainCodes = new Set([
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_DECRYPT_CERT_SIGNATURE',
  'UNABLE_TO_DECODE_ISSUER_PUBLIC_KEY',
  'CERT_SIGNATURE_FAILURE',
  'ERROR_IN_CERT_NOT_BEFORE_FIELD',
  'ERROR_IN_CERT_NOT_AFTER_FIELD',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_CHAIN_TOO_LONG',
  'CERT_REVOKED',
  'INVALID_CA',
  'PATH_LENGTH_EXCEEDED',
  'INVALID_PURPOSE',
  'CERT_UNTRUSTED',
  'CERT_REJECTED',
])

/** Substrings of the OpenSSL codes that mean no shared group, version or signature algorithm. */
const channelCodes = [
  'NO_SUITABLE_KEY_SHARE',
  'NO_SUITABLE_GROUPS',
  'UNSUPPORTED_PROTOCOL',
  'NO_SHARED_GROUP',
  'PROTOCOL_VERSION',
  'NO_SUITABLE_SIGNATURE_ALGORITHM',
  'NO_COMMON_SIGNATURE_ALGORITHMS',
  'WRONG_SIGNATURE_TYPE',
  'BAD_KEY_SHARE',
]

function reasonOf(error: unknown): string | undefined {
  if (typeof error === 'string') return error
  const { code } = Object(error) as { readonly code?: unknown }
  return typeof code === 'string' ? code : undefined
}
