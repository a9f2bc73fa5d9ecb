// Converts bytes to and from hex and base64, in browsers too. Node.js 24 lacks these methods of Uint8Array, and a library
// would slow down every start.
type Alphabet = 'base64' | 'base64url'

const hexPairs = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))
/** A call takes only so many arguments. */
const chunkBytes = 8_192

export function toHex(bytes: Uint8Array): string {
  let text = ''
  for (const byte of bytes) text += hexPairs[byte]
  return text
}

/** @throws {SyntaxError} */
export function fromHex(text: string): Uint8Array {
  if (text.length % 2 !== 0 || /[^\da-f]/i.test(text)) throw new SyntaxError('The text is not hexadecimal')
  return Uint8Array.from(text.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
}

/** Only base64 is padded, not base64url. */
export function toBase64(bytes: Uint8Array, alphabet: Alphabet = 'base64'): string {
  let binary = ''
  for (let at = 0; at < bytes.length; at += chunkBytes)
    binary += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + chunkBytes)) as string
  const text = btoa(binary)
  return alphabet === 'base64' ? text : text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

/** Takes either alphabet, and throws at any other character except white space. */
export function fromBase64(text: string): Uint8Array<ArrayBuffer> {
  const binary = atob(text.replaceAll('-', '+').replaceAll('_', '/'))
  const bytes = new Uint8Array(binary.length)
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at)
  return bytes
}
