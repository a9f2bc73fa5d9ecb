// TLS options between nodes: TLS 1.3 with one group, signature algorithm and cipher and no tickets, so no downgrade is
// possible.
import { constants } from 'node:crypto'
import type { ConnectionOptions, SecureContextOptions, TlsOptions } from 'node:tls'
import type { Credentials } from '../credentials.ts'

/** The only key exchange: X25519 and ML-KEM-768 together. */
export const tlsGroup = 'X25519MLKEM768'
/** ALPN protocol between members. */
export const peerProtocol = 'troupe/1'
/** Replaces it between nodes that hold their work. A handshake with any other node then fails. */
export const apartProtocol = 'troupe-held/1'
/** ALPN protocol of a joining node; see node/cluster/trust. */
export const joinProtocol = 'troupe-join/1'
/** SNI name sent by a joining node, which makes the server include the CA certificate. */
export const joinServerName = 'join.troupe.invalid'
/** Label and length of the channel binding (exportKeyingMaterial). */
export const channelBindingLabel = 'EXPORTER-troupe-join-1'
export const channelBindingBytes = 32

/** How long a handshake may take. */
export const handshakeMsMax: number = 10_000

/** The secure context of a member. */
export function contextOptions(credentials: Credentials): SecureContextOptions {
  return {
    ...strict,
    key: credentials.key,
    cert: credentials.certificate,
    ca: [...credentials.roots],
  }
}

/**
 * The context for `joinServerName`, with the CA certificate in the chain; see `verifyByFingerprint`.
 * @param root the CA that signed the leaf; see `signerOf`
 */
export function joinContextOptions(credentials: Credentials, root: string): SecureContextOptions {
  return { ...contextOptions(credentials), cert: `${credentials.certificate}${root}` }
}

/**
 * A socket is authenticated only after `verifyPeer` returns.
 * With `takesJoiners`, the handshake also succeeds without a client certificate. A socket that negotiated
 * `joinProtocol` then gets one request and response; every other socket must pass `verifyPeer`, which checks
 * OpenSSL's result.
 */
export function serverOptions(
  credentials: Credentials,
  options: { readonly takesJoiners?: boolean } = {},
): TlsOptions {
  const takesJoiners = options.takesJoiners === true
  return {
    ...contextOptions(credentials),
    ALPNProtocols: takesJoiners ? [peerProtocol, joinProtocol] : [peerProtocol],
    requestCert: true,
    rejectUnauthorized: !takesJoiners,
    handshakeTimeout: handshakeMsMax,
  }
}

/** Options for a member dialling another member. */
export function clientOptions(credentials: Credentials): ConnectionOptions {
  return {
    ...contextOptions(credentials),
    ALPNProtocols: [peerProtocol],
    rejectUnauthorized: true,
    // `verifyPeer` checks the SPIFFE id instead of a host name.
    checkServerIdentity: () => undefined,
  }
}

/** Options for a joining node, which must call `verifyByFingerprint` before sending anything. */
export function joinClientOptions(): ConnectionOptions {
  return {
    ...strict,
    ca: [],
    ALPNProtocols: [joinProtocol],
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
    servername: joinServerName,
  }
}

const strict = {
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_256_GCM_SHA384',
  ecdhCurve: tlsGroup,
  sigalgs: 'mldsa65',
  secureOptions: constants.SSL_OP_NO_TICKET,
  // Sessions are never resumed, so every connection presents its certificate.
  sessionTimeout: 1,
} as const
