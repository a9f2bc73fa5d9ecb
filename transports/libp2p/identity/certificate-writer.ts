// Builds X.509 certificates for CAs and nodes, signed with ML-DSA-65.
import { oids } from './certificate-oids.ts'
import {
  der,
  derBits,
  derInteger,
  derOid,
  derSequence,
  derTime,
  derTrue,
  derUtf8,
  tag,
} from './der-writer.ts'
import { secretBytes, sha256 } from './keys.ts'
import type { PrivateKey } from './keys.ts'

/** The validity period in milliseconds since 1970, truncated to seconds. */
export interface ValidityPeriod {
  readonly startsMs: number
  readonly endsMs: number
}

export interface AuthorityTemplate extends ValidityPeriod {
  /** The common name. OpenSSL uses it to find the issuer. */
  readonly name: string
}

export interface LeafTemplate extends ValidityPeriod {
  /** The common name, for display only. */
  readonly name: string
  /** The node's public key, ML-DSA-65, in DER. */
  readonly publicKey: Uint8Array
  /** Subject alternative names. A valid certificate has exactly one. */
  readonly uris: readonly string[]
  /** See writeProof; undefined leaves it out. */
  readonly proof: Uint8Array | undefined
  /** 1 to 16 bytes, unique within the CA. Random by default. */
  readonly serial?: Uint8Array
}

export interface Issuer {
  readonly name: string
  readonly key: PrivateKey
}

/** Builds a self-signed CA certificate. @returns DER */
export function writeAuthority(template: AuthorityTemplate, key: PrivateKey): Uint8Array {
  return write({ name: template.name, key }, template, {
    publicKey: key.publicKey,
    serial: randomSerial(),
    extensions: [
      // Path length 0: no intermediate CAs.
      extension(oids.basicConstraints, derSequence(derTrue(), derInteger(Uint8Array.of(0))), true),
      extension(oids.keyUsage, derBits(Uint8Array.of(keyCertSign), 1), true),
      subjectKeyId(key.publicKey),
    ],
  })
}

/** A node's certificate. @returns DER */
export function writeLeaf(template: LeafTemplate, issuer: Issuer): Uint8Array {
  const { publicKey, uris, proof } = template
  return write(issuer, template, {
    publicKey,
    serial: template.serial ?? randomSerial(),
    extensions: [
      extension(oids.basicConstraints, derSequence(), true),
      extension(oids.keyUsage, derBits(Uint8Array.of(digitalSignature), 7), true),
      extension(oids.extendedKeyUsage, derSequence(derOid(oids.serverAuth), derOid(oids.clientAuth))),
      subjectKeyId(publicKey),
      extension(oids.authorityKeyId, derSequence(der(0x80, keyId(issuer.key.publicKey)))),
      extension(
        oids.subjectAltName,
        derSequence(...uris.map((uri) => der(0x86, new TextEncoder().encode(uri)))),
      ),
      ...(proof === undefined ? [] : [extension(oids.libp2pProof, proof)]),
    ],
  })
}

/** 16 random bytes, with the first adjusted so that the integer is positive and has no leading zero. */
export function randomSerial(): Uint8Array {
  const bytes = secretBytes(16)
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40
  return bytes
}

const keyCertSign = 0x06
const digitalSignature = 0x80
const version3 = der(0xa0, derInteger(Uint8Array.of(2)))

interface Body {
  readonly publicKey: Uint8Array
  readonly serial: Uint8Array
  readonly extensions: readonly Uint8Array[]
}

function write(
  issuer: Issuer,
  template: AuthorityTemplate,
  { publicKey, serial, extensions }: Body,
): Uint8Array {
  const algorithm = derSequence(derOid(oids.mlDsa65))
  const signed = derSequence(
    version3,
    derInteger(serial),
    algorithm,
    commonName(issuer.name),
    derSequence(derTime(template.startsMs), derTime(template.endsMs)),
    commonName(template.name),
    publicKey,
    der(0xa3, derSequence(...extensions)),
  )
  return derSequence(signed, algorithm, derBits(issuer.key.sign(signed)))
}

function commonName(text: string): Uint8Array {
  return derSequence(der(tag.set, derSequence(derOid(oids.commonName), derUtf8(text))))
}

function extension(oid: string, value: Uint8Array, isCritical = false): Uint8Array {
  return derSequence(derOid(oid), ...(isCritical ? [derTrue()] : []), der(tag.octets, value))
}

function subjectKeyId(publicKey: Uint8Array): Uint8Array {
  return extension(oids.subjectKeyId, der(tag.octets, keyId(publicKey)))
}

function keyId(publicKey: Uint8Array): Uint8Array {
  return sha256(publicKey).subarray(0, 20)
}
