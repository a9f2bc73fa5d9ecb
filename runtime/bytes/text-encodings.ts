// Converts bytes to and from hex and base64. Node.js 24 lacks these methods of Uint8Array, and browsers lack Buffer.
interface NodeBuffer {
  from(buffer: ArrayBufferLike, offset: number, length: number): { toString(encoding: string): string }
  from(text: string, encoding: string): Uint8Array
}

const hasMethods = 'fromHex' in Uint8Array
const nodeBuffer = Reflect.get(globalThis, 'Buffer') as NodeBuffer

export function toHex(bytes: Uint8Array): string {
  return hasMethods ? bytes.toHex() : encode(bytes, 'hex')
}

/** Only base64 is padded, not base64url. */
export function toBase64(bytes: Uint8Array, alphabet: 'base64' | 'base64url' = 'base64'): string {
  return hasMethods
    ? bytes.toBase64({ alphabet, omitPadding: alphabet === 'base64url' })
    : encode(bytes, alphabet)
}

/** @throws {SyntaxError} */
export function fromHex(text: string): Uint8Array {
  if (hasMethods) return Uint8Array.fromHex(text)
  const bytes = new Uint8Array(nodeBuffer.from(text, 'hex'))
  if (toHex(bytes) !== text.toLowerCase()) throw new SyntaxError('The text is not hexadecimal')
  return bytes
}

/** The caller must validate the text, because Buffer skips invalid characters. */
export function fromBase64(
  text: string,
  alphabet: 'base64' | 'base64url' = 'base64',
): Uint8Array<ArrayBuffer> {
  return hasMethods
    ? Uint8Array.fromBase64(text, { alphabet })
    : new Uint8Array(nodeBuffer.from(text, alphabet))
}

function encode({ buffer, byteOffset, byteLength }: Uint8Array, encoding: string): string {
  return nodeBuffer.from(buffer, byteOffset, byteLength).toString(encoding)
}
