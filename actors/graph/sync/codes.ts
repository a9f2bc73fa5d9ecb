// The codes that people copy between devices to pair them or to add a relay.
import { hash } from 'node:crypto'
import { pack, unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { toBytes, toText } from '../keys/crypto.ts'

export interface Code {
  readonly kind: 'device' | 'contact' | 'relay'
  readonly id: string
  readonly secret: string
  readonly addresses: readonly string[]
  /** The codes of the inviter's relays. */
  readonly relays: readonly string[]
}

const checksum = (text: string): string => hash('sha256', text).slice(0, 6)

export function formatCode({ kind, id, secret, addresses, relays }: Code): string {
  const text = `${kind}1_${toText(pack([Buffer.from(id, 'hex'), toBytes(secret), addresses, relays]))}`
  return text + checksum(text)
}

/** Ignores the line breaks and quotation marks that copying adds. */
export function parseCode(given: string, kinds: readonly Code['kind'][]): Code {
  const code = given.replace(/[^\w-]/g, '')
  const kind = kinds.find((candidate) => code.startsWith(`${candidate}1_`))
  if (kind === undefined || checksum(code.slice(0, -6)) !== code.slice(-6)) {
    throw new Fault('graph-code-invalid', `This is not a complete ${kinds.join(' or ')} code`, {
      hint: '"graph pair" takes the code of "graph invite", and "graph relay add" that of "graph relay code".',
    })
  }
  const [id, secret, addresses, relays] = unpack(toBytes(code.slice(kind.length + 2, -6))) as [
    Uint8Array,
    Uint8Array,
    string[],
    string[],
  ]
  return { kind, id: Buffer.from(id).toString('hex'), secret: toText(secret), addresses, relays }
}
