// The join response: a certificate with the trusted roots, or a rejection.
import { certificateFromPem, pemOf } from '../../../../transports/libp2p/identity/certificate-reader.ts'
import { certificateBytesMax } from '../../../../transports/libp2p/identity/der-reader.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { field, readFields, textBytes, textField, writeFields } from '../tlv.ts'

export const joinAnswerBytesMax = 65_536

export type JoinResponse =
  | {
      readonly kind: 'granted'
      /** In DER. */
      readonly certificate: Uint8Array
      /** In PEM: the signing root, then the other root during a rotation. */
      readonly roots: readonly string[]
      /** Set if the cluster is coordinated in PostgreSQL. */
      readonly isStore?: true
    }
  | { readonly kind: 'refused'; readonly code: string; readonly message: string; readonly hint: string }

export function writeJoinResponse(answer: JoinResponse): Uint8Array {
  if (answer.kind === 'refused') {
    const { code, message, hint } = answer
    return writeFields(
      refusedKind,
      new Map([
        [1, textBytes(plain(code, codeCharacters))],
        [2, textBytes(plain(message, messageCharacters))],
        [3, textBytes(plain(hint, messageCharacters))],
      ]),
    )
  }
  const [first, second] = answer.roots
  const fields = new Map([[1, answer.certificate]])
  if (first !== undefined) fields.set(2, certificateFromPem(first))
  if (second !== undefined) fields.set(3, certificateFromPem(second))
  if (answer.isStore === true) fields.set(4, Uint8Array.of(1))
  return writeFields(grantedKind, fields)
}

/** @throws {Fault} `join-malformed` */
export function readJoinResponse(bytes: Uint8Array): JoinResponse {
  const start = new TextDecoder().decode(bytes.subarray(0, refusedKind.length))
  if (start === refusedKind) {
    const fields = readFields(refusedKind, bytes, joinAnswerBytesMax)
    return {
      kind: 'refused',
      code: textField(fields, 1, codeCharacters),
      message: textField(fields, 2, messageCharacters),
      hint: textField(fields, 3, messageCharacters),
    }
  }
  const fields = readFields(grantedKind, bytes, joinAnswerBytesMax)
  const roots = [field(fields, 2, 1, certificateBytesMax)]
  if (fields.has(3)) roots.push(field(fields, 3, 1, certificateBytesMax))
  return {
    kind: 'granted',
    certificate: field(fields, 1, 1, certificateBytesMax),
    roots: roots.map((root) => pemOf(root, 'CERTIFICATE')),
    ...(fields.has(4) && { isStore: true }),
  }
}

/** Converts the server's rejection to a local fault. */
export function refusal(answer: JoinResponse & { readonly kind: 'refused' }): Fault {
  const { code, message, hint } = answer
  return new Fault('join-refused', `Cannot get a certificate: the cluster answers "${message}" (${code})`, {
    hint: hint === '' ? 'Check the log of the responding node.' : hint,
    details: { code },
  })
}

const grantedKind = 'troupe join granted 1\n'
const refusedKind = 'troupe join refused 1\n'
const codeCharacters = 64
const messageCharacters = 400

function plain(text: string, charactersMax: number): string {
  return text.replaceAll(/[^ -~]/g, '?').slice(0, charactersMax)
}
