// Decodes hex and Base64, but only in their canonical form.
import { toBase64, toHex } from '../../../runtime/base/bytes/text-encodings.ts'

/** Undefined unless it is pairs of lower-case digits. */
export function fromHex(text: string): Uint8Array | undefined {
  const bytes = Uint8Array.from(Buffer.from(text, 'hex'))
  return toHex(bytes) === text ? bytes : undefined
}

/** Undefined unless it is what `toBase64` writes. */
export function fromBase64(
  text: string,
  alphabet: 'base64' | 'base64url' = 'base64',
): Uint8Array | undefined {
  const bytes = Uint8Array.from(Buffer.from(text, alphabet))
  return toBase64(bytes, alphabet) === text ? bytes : undefined
}
