// Turns bytes into text: by their byte order mark, or else in the declared encoding, or else as UTF-8.
import { isAscii, isUtf8 } from 'node:buffer'
import { createReadStream } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { getBOMEncoding, normalizeEncoding, TextDecoder } from '@exodus/bytes/encoding.js'
import { Fault } from 'troupe'

const markBytes = 3
/** How much of a file with a declared code page is examined. If that much is valid UTF-8, counted from the first character beyond ASCII, the file is refused. */
const heldBytesMax = 2 ** 20

/** What a page offers for a file that does not decode. */
const answers = Object.entries({
  'windows-1251': 'Cyrillic',
  'windows-1252': 'Western European',
  'windows-1250': 'Central European',
  'windows-1254': 'Turkish',
  'windows-1253': 'Greek',
  shift_jis: 'Japanese',
  gbk: 'Chinese',
  'utf-8': 'Unicode',
}).map(([encoding, script]) => ({ label: `${script} (${encoding})`, options: { encoding } }))

const remedies =
  'Save it as UTF-8 (in Excel, "CSV UTF-8"), or set encoding (--encoding), such as windows-1251 or windows-1252.'

function undecodable(problem: string, encoding: string, hint: string = remedies, details = {}): Fault {
  return new Fault('file-invalid', `The file is ${problem}`, {
    hint,
    details: { ...details, answers: answers.filter(({ options }) => options.encoding !== encoding) },
  })
}

/** A code page would decode UTF-8 without an error, and garble it. */
const contradiction = (encoding: string): Fault =>
  undecodable(
    `UTF-8, but its encoding is set to ${encoding}`,
    encoding,
    'Save it as UTF-8 with a byte order mark (in Excel, "CSV UTF-8"), or set encoding (--encoding) to utf-8 and save the files that are read with it as UTF-8 too.',
    { isUtf8: true },
  )

/** Whether decoding has failed because the bytes are UTF-8, although a code page is declared. */
export const provesUtf8 = (error: unknown): boolean => Fault.is(error) && error.details?.['isUtf8'] === true

const isCodePage = (encoding: string): boolean => !encoding.startsWith('utf-')

/** The standard name of the encoding of the bytes that begin with `head`. Throws `option-invalid`. */
function encodingOf(head: Uint8Array, declared = 'utf-8'): string {
  const name = normalizeEncoding(declared)
  if (name !== null && name !== 'replacement') return getBOMEncoding(head) ?? name
  throw new Fault('option-invalid', `There is no encoding "${declared}"`, {
    hint: 'Use a name such as utf-8, windows-1251, windows-1252 or shift_jis.',
  })
}

function decoderOf(encoding: string): (bytes: Uint8Array, stream: boolean) => string {
  const decoder = new TextDecoder(encoding, { fatal: true })
  return (bytes, stream) => {
    let text: string | undefined
    try {
      text = decoder.decode(bytes, { stream })
    } catch (error) {
      if (!(error instanceof TypeError)) throw error
    }
    if (text !== undefined && !text.includes('\0')) return text
    const cause = text === undefined ? '' : ': it has null characters'
    throw undecodable(`not ${encoding === 'utf-8' ? 'UTF-8' : encoding} text${cause}`, encoding)
  }
}

/** Drops the byte order mark. Throws `file-invalid` or `option-invalid`. */
export function decodeText(bytes: Uint8Array, declared?: string): string {
  const encoding = encodingOf(bytes, declared)
  if (isCodePage(encoding) && isUtf8(bytes) && !isAscii(bytes)) throw contradiction(encoding)
  return decoderOf(encoding)(bytes, false)
}

/** Like `decodeText`, for pieces as they arrive. It holds back those that may turn out to contradict a code page. */
export async function* decodeStream(
  chunks: AsyncIterable<Buffer>,
  declared?: string,
): AsyncGenerator<string> {
  let reading: { encoding: string; decode: ReturnType<typeof decoderOf>; mayContradict: boolean } | undefined
  let held: Buffer = Buffer.alloc(0)
  for await (const chunk of chunks) {
    held = held.length === 0 ? chunk : Buffer.concat([held, chunk])
    if (reading === undefined) {
      if (held.length < markBytes) continue
      const encoding = encodingOf(held, declared)
      reading = { encoding, decode: decoderOf(encoding), mayContradict: isCodePage(encoding) }
    }
    if (reading.mayContradict && !isAscii(held)) {
      // The last character may be incomplete.
      reading.mayContradict = [0, 1, 2, 3].some((cut) =>
        isUtf8(held.subarray(0, Math.max(0, held.length - cut))),
      )
      if (reading.mayContradict && held.length > heldBytesMax) throw contradiction(reading.encoding)
      if (reading.mayContradict) continue
    }
    yield reading.decode(held, true)
    held = Buffer.alloc(0)
  }
  if (reading?.mayContradict === true && held.length > 0 && isUtf8(held))
    throw contradiction(reading.encoding)
  yield reading === undefined ? decodeText(held, declared) : reading.decode(held, false)
}

export const decodeFile = (file: string, declared?: string): AsyncGenerator<string> =>
  decodeStream(createReadStream(file), declared)

export async function readText(file: string, declared?: string): Promise<string> {
  return (await Array.fromAsync(decodeFile(file, declared))).join('')
}

/** The standard name of the encoding in which `decodeFile` reads it. */
export async function encodingOfFile(file: string, declared?: string): Promise<string> {
  return encodingOf(await buffer(createReadStream(file, { end: markBytes })), declared)
}
