// Decodes bytes in an encoding that is already chosen.

type Decoder = InstanceType<typeof TextDecoder>

/** Decodes the last or only piece of a text. Without `stream`, Node.js 24.7 would read Windows-1252 as Latin-1. */
export function decodeBytes(decoder: Decoder, bytes?: Uint8Array): string {
  if (decoder.encoding !== 'windows-1252') return decoder.decode(bytes)
  return decoder.decode(bytes, { stream: true })
}
