// A strict, size-limited parser for the X.509 certificates of nodes and CAs.
import { toBase64 } from '../../../runtime/base/bytes/text-encodings.ts'
import { fromBase64 } from './byte-text.ts'
import { oids } from './certificate-oids.ts'
import { certificateBytesMax, DerReader, malformed } from './der-reader.ts'
import { derOid, tag } from './der-writer.ts'

/** A parsed certificate that has not been verified. */
export interface Certificate {
  /** The TBSCertificate, which `signature` covers. */
  readonly signed: Uint8Array
  readonly signature: Uint8Array
  /** In lower-case hexadecimal digits. */
  readonly serial: string
  /** Milliseconds since 1970. */
  readonly startsMs: number
  readonly endsMs: number
  /** In DER (SubjectPublicKeyInfo). */
  readonly publicKey: Uint8Array
  /** Whether this is a CA certificate. */
  readonly isAuthority: boolean
  /** Subject alternative names. Only URIs are allowed. */
  readonly uris: readonly string[]
  /** See writeProof. */
  readonly proof: Uint8Array | undefined
}

/** @throws {Fault} `certificate-invalid` */
export function readCertificate(bytes: Uint8Array): Certificate {
  const outer = new DerReader(bytes)
  const whole = outer.within(tag.sequence)
  outer.end()
  const signed = whole.readWhole(tag.sequence)
  readAlgorithm(whole)
  const signature = whole.bits()
  whole.end()
  return { signed, signature, ...readSigned(new DerReader(signed).within(tag.sequence)) }
}

/** One certificate of a PEM text, as DER. @throws {Fault} `certificate-invalid` there is none, or more than one */
export function certificateFromPem(pem: string): Uint8Array {
  // The factor allows for Base64 expansion, line breaks and the PEM header and footer.
  const [, body] =
    pem.length <= certificateBytesMax * 2
      ? (/^-----BEGIN CERTIFICATE-----\n([A-Za-z0-9+/=\n]+)-----END CERTIFICATE-----\n?$/.exec(pem) ?? [])
      : []
  const bytes = body === undefined ? undefined : fromBase64(body.replaceAll('\n', ''))
  if (bytes === undefined) throw malformed('expected exactly one PEM certificate')
  return bytes
}

/** @param bytes DER */
export function pemOf(bytes: Uint8Array, label: 'CERTIFICATE' | 'PRIVATE KEY'): string {
  const lines = toBase64(bytes).replaceAll(/.{1,64}/g, '$&\n')
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`
}

const uriTag = 0x86
const version3 = '02'
const hexOf = (dotted: string): string => new DerReader(derOid(dotted)).oid()
const mlDsa65 = hexOf(oids.mlDsa65)
const basicConstraints = hexOf(oids.basicConstraints)
const keyUsage = hexOf(oids.keyUsage)
const subjectAltName = hexOf(oids.subjectAltName)
const libp2pProof = hexOf(oids.libp2pProof)

type Signed = Omit<Certificate, 'signed' | 'signature'>

function readSigned(reader: DerReader): Signed {
  const version = reader.within(0xa0)
  if (version.integer() !== version3) throw malformed('it is not X.509 version 3')
  version.end()
  const serial = reader.integer()
  readAlgorithm(reader)
  reader.read(tag.sequence)
  const validity = reader.within(tag.sequence)
  const startsMs = validity.time()
  const endsMs = validity.time()
  validity.end()
  reader.read(tag.sequence)
  const publicKey = reader.readWhole(tag.sequence)
  const extensions = readExtensions(reader)
  reader.end()
  return {
    serial,
    startsMs,
    endsMs,
    publicKey,
    isAuthority: readIsAuthority(extensions),
    uris: readUris(extensions.get(subjectAltName)),
    proof: extensions.get(libp2pProof),
  }
}

/** Only ML-DSA-65 is accepted, and it has no parameters. */
function readAlgorithm(reader: DerReader): void {
  const algorithm = reader.within(tag.sequence)
  if (algorithm.oid() !== mlDsa65) throw malformed('it is not signed with ML-DSA-65')
  algorithm.end()
}

/** Returns extension values by hex OID. Rejects unknown critical extensions, as RFC 5280 requires. */
function readExtensions(reader: DerReader): ReadonlyMap<string, Uint8Array> {
  const wrapped = reader.within(0xa3)
  const list = wrapped.within(tag.sequence)
  wrapped.end()
  const found = new Map<string, Uint8Array>()
  while (!list.isEmpty) {
    const one = list.within(tag.sequence)
    const id = one.oid()
    const isCritical = readTrue(one)
    if (found.has(id)) throw malformed('it has a duplicate extension')
    if (isCritical && id !== basicConstraints && id !== keyUsage && id !== subjectAltName) {
      throw malformed('it has an unknown critical extension')
    }
    found.set(id, one.read(tag.octets))
    one.end()
  }
  return found
}

/** DER omits a boolean that has its default value, false. */
function readTrue(reader: DerReader): boolean {
  if (reader.nextTag !== tag.boolean) return false
  const value = reader.read(tag.boolean)
  if (value.byteLength !== 1 || value[0] !== 0xff) throw malformed('a boolean must be true or omitted')
  return true
}

/** basicConstraints and keyUsage must agree. */
function readIsAuthority(extensions: ReadonlyMap<string, Uint8Array>): boolean {
  const constraints = extensions.get(basicConstraints)
  const usage = extensions.get(keyUsage)
  if (constraints === undefined || usage === undefined)
    throw malformed('basicConstraints or keyUsage is missing')
  const saysAuthority = readTrue(new DerReader(constraints).within(tag.sequence))
  const bits = new DerReader(usage).read(tag.bits)
  const maySign = ((bits[1] ?? 0) & 0x04) !== 0
  if (saysAuthority !== maySign) throw malformed('basicConstraints and keyUsage disagree')
  return saysAuthority
}

function readUris(value: Uint8Array | undefined): string[] {
  if (value === undefined) return []
  const outer = new DerReader(value)
  const names = outer.within(tag.sequence)
  outer.end()
  const uris: string[] = []
  while (!names.isEmpty) uris.push(names.ascii(uriTag))
  return uris
}
