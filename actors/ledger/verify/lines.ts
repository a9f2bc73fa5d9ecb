// Splits a byte stream into lines, as UTF-8 or as UTF-16 with a byte order mark.

/** The longest line in a ledger export, in characters. */
const exportLineLengthMax = 4_000_000

export async function* readLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  let rest = ''
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(encodingOf(chunk))
    const lines = (rest + decoder.decode(chunk, { stream: true })).split(/[\r\n]/)
    rest = lines.pop() ?? ''
    if (rest.length > exportLineLengthMax)
      throw new Error(`a line has more than ${exportLineLengthMax} characters`)
    yield* lines
  }
  yield rest + (decoder?.decode() ?? '')
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0x1f && second === 0x8b) throw new Error('it is compressed with gzip: decompress it first')
  if (first === 0xff) return 'utf-16le'
  return first === 0xfe ? 'utf-16be' : 'utf-8'
}
