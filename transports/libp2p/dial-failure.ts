// Combines the failed attempts of a dial into one fault.
import { Fault } from '../../runtime/faults/fault.ts'
import { describeThrown } from '../../runtime/faults/thrown.ts'
import { isWebSocketText } from './node-address.ts'

export interface FailedAttempt {
  readonly address: string
  readonly error: unknown
}

/** Peer verification faults and OpenSSL errors. */
const refusalCodes =
  /^(?:peer-refused|peer-unexpected|peer-revoked|cluster-foreign|certificate-[a-z]+|authority-foreign|group-classical|handshake-failed|ERR_SSL_\w+|ERR_TLS_\w+|CERT_\w+|UNABLE_TO_\w+|SELF_SIGNED_\w+|DEPTH_ZERO_\w+)$/

/** @param attempted the operation, such as `dial 12D3…` */
export function dialFailed(attempted: string, tries: readonly FailedAttempt[]): Fault {
  const lines = tries.map(({ address, error }) => `${address}: ${reasonOf(error)}`)
  const how = lines.length === 0 ? 'no address is known' : lines.join(' · ')
  const cause = tries.at(-1)?.error
  const options = { details: { tries: lines }, ...(cause === undefined ? {} : { cause }) }
  if (tries.some(({ error }) => isRefusal(error))) {
    return new Fault('peer-refused', `Cannot ${attempted}: ${how}`, {
      hint: 'Check that both nodes belong to the same cluster, that their clocks agree and that their certificates are valid.',
      ...options,
    })
  }
  return new Fault('peer-unreachable', `Cannot ${attempted}: ${how}`, {
    hint: 'Check that the node is running, that the address is correct and that no firewall drops the connection.',
    ...options,
    details: { tries: lines, isRefused: isConnectionRefused(tries) },
  })
}

/** Whether either side rejected the other's identity. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  // Encrypter errors have the form "code: message".
  const code = error.name === 'EncryptionFailedError' ? error.message.split(':')[0] : codeOf(error)
  return typeof code === 'string' && refusalCodes.test(code)
}

/** Whether every TCP address refused the connection, which means that the process is down and the network is up. */
function isConnectionRefused(tries: readonly FailedAttempt[]): boolean {
  const direct = tries.filter(({ address }) => !address.includes('/p2p-circuit') && !isWebSocketText(address))
  return direct.length > 0 && direct.every(({ error }) => codeOf(error) === 'ECONNREFUSED')
}

function codeOf(error: unknown): unknown {
  return error instanceof Error ? (error as { readonly code?: unknown }).code : undefined
}

function reasonOf(error: unknown): string {
  const { name, message } = describeThrown(error)
  return message === '' ? name : message
}
