// Splits a byte stream into lines, as UTF-8 or by its byte order mark. It also runs in the browser.
import { getBOMEncoding } from '@exodus/bytes/encoding-browser.js'

/** The longest line in a ledger export, in characters. */
const exportLineLengthMax = 4_000_000

export async function* readLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  let rest = ''
  for await (const chunk of chunks) {
    const isFirst = decoder === undefined
    // An invalid byte is not refused here, because the check of its entry says where it is.
    decoder ??= new TextDecoder(getBOMEncoding(chunk) ?? 'utf-8')
    const text = decoder.decode(chunk, { stream: true })
    if (isFirst && text.slice(0, 16).includes('\0'))
      throw new Error('it is not text in UTF-8: if it is compressed with gzip or zip, decompress it first')
    const lines = (rest + text).split(/[\r\n]/)
    rest = lines.pop() ?? ''
    if (rest.length > exportLineLengthMax)
      throw new Error(`a line has more than ${exportLineLengthMax} characters`)
    yield* lines
  }
  yield rest + (decoder?.decode() ?? '')
}
