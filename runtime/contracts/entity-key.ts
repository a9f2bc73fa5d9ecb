// Maps entity keys to path segments, one to one. A key that is a plain name is its own segment.
import { fromBase64, toBase64, toHex } from '../base/bytes/text-encodings.ts'
import { escapeText } from '../faults/escape.ts'
import { Fault } from '../faults/fault.ts'
import { pathBytesMax } from './path.ts'

const plainName = /^[A-Za-z0-9][\w.:@+=,~-]*$/
const needsEscape = /^[^A-Za-z0-9]|[^\w.:@+=,~-]/gu
/** Introduces base64url, for empty and long keys. No UTF-8 text contains the byte FF. */
const compactPrefix = '%FF'
/** Longer percent-encoded keys use the compact form. Part of the stored format: never change it. */
const readableLength = 256
// Browsers run this module too, so it does not use Buffer.
const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
/** Compound keys such as `a/b` are common, and a query may name hundreds. */
const asciiEscapes = Array.from({ length: 128 }, (_, code) => escapeOf(String.fromCharCode(code)))
/** The last key that needed escapes. A new ref's key is encoded once, and then decoded by each layer that checks its path. */
const lastEscaped = { key: '/', segment: '%2F' }

/** The path of an entity. @throws {Fault} `name-invalid` */
export function entityPath({ name }: { readonly name: string }, key: unknown): string {
  if (typeof key !== 'string')
    throw invalidKey(name, `the key is of type ${typeof key}, not string`, key === undefined)
  if (!key.isWellFormed()) throw invalidKey(name, `"${escapeText(key, 60)}" has an unpaired surrogate`)
  const path = `${name}/${key.length > pathBytesMax ? key : encodeKey(key)}`
  if (path.length <= pathBytesMax) return path
  throw invalidKey(name, `its encoded path has ${path.length} characters, ${pathBytesMax} are allowed`)
}

/** Returns undefined unless the segment is the one encoding of a key. */
export function decodeKey(segment: string): string | undefined {
  if (segment === lastEscaped.segment) return lastEscaped.key
  if (plainName.test(segment)) return segment
  try {
    const key = segment.startsWith(compactPrefix)
      ? decoder.decode(fromBase64(segment.slice(compactPrefix.length)))
      : decodeURIComponent(segment)
    return encodeKey(key) === segment ? key : undefined
  } catch {
    return undefined
  }
}

function encodeKey(key: string): string {
  if (plainName.test(key)) return key
  const escaped = key.replaceAll(needsEscape, (one) => asciiEscapes[one.charCodeAt(0)] ?? escapeOf(one))
  if (escaped === '' || escaped.length > readableLength)
    return compactPrefix + toBase64(encoder.encode(key), 'base64url')
  lastEscaped.key = key
  lastEscaped.segment = escaped
  return escaped
}

function escapeOf(character: string): string {
  return toHex(encoder.encode(character)).toUpperCase().replaceAll(/../g, '%$&')
}

function invalidKey(definition: string, problem: string, isMistake = false): Fault {
  return new Fault('name-invalid', `Cannot address an entity of "${definition}": ${problem}`, {
    hint: 'Use a Unicode string of up to 330 UTF-8 bytes, and hash longer keys.',
    details: isMistake ? { isMistake } : undefined,
  })
}
