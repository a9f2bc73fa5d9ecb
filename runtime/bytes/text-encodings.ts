// Converts bytes to and from hex and base64. Node.js 24 lacks these methods of Uint8Array, and older browsers also lack Buffer.
interface NodeBuffer {
  from(buffer: ArrayBufferLike, offset: number, length: number): { toString(encoding: string): string }
  from(text: string, encoding: string): Uint8Array
}

type NewerBytes = Uint8Array & {
  toHex(): string
  toBase64(options: { alphabet: string; omitPadding: boolean }): string
}

type NewerConstructor = Uint8ArrayConstructor & {
  fromHex(text: string): Uint8Array<ArrayBuffer>
  fromBase64(text: string, options: { alphabet: string }): Uint8Array<ArrayBuffer>
}

const hasMethods = 'fromHex' in Uint8Array
const nodeBuffer = Reflect.get(globalThis, 'Buffer') as NodeBuffer | undefined

export function toHex(bytes: Uint8Array): string {
  return hasMethods ? (bytes as NewerBytes).toHex() : encode(bytes, 'hex')
}

/** Only base64 is padded, not base64url. */
export function toBase64(bytes: Uint8Array, alphabet: 'base64' | 'base64url' = 'base64'): string {
  return hasMethods
    ? (bytes as NewerBytes).toBase64({ alphabet, omitPadding: alphabet === 'base64url' })
    : encode(bytes, alphabet)
}

/** @throws {SyntaxError} */
export function fromHex(text: string): Uint8Array {
  if (hasMethods) return (Uint8Array as NewerConstructor).fromHex(text)
  const bytes = decode(text, 'hex')
  if (toHex(bytes) !== text.toLowerCase()) throw new SyntaxError('The text is not hexadecimal')
  return bytes
}

/** The caller must validate the text, because Buffer skips invalid characters. */
export function fromBase64(
  text: string,
  alphabet: 'base64' | 'base64url' = 'base64',
): Uint8Array<ArrayBuffer> {
  return hasMethods ? (Uint8Array as NewerConstructor).fromBase64(text, { alphabet }) : decode(text, alphabet)
}

function encode(bytes: Uint8Array, encoding: string): string {
  if (nodeBuffer !== undefined)
    return nodeBuffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString(encoding)
  if (encoding === 'hex') return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
  const text = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
  return encoding === 'base64' ? text : text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

function decode(text: string, encoding: string): Uint8Array<ArrayBuffer> {
  if (nodeBuffer !== undefined) return new Uint8Array(nodeBuffer.from(text, encoding))
  if (encoding === 'hex') return Uint8Array.from(text.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
  return Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (character) =>
    character.charCodeAt(0),
  )
}
