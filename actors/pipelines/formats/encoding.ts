// Chooses the encoding of a source file, and converts it to UTF-8.
import { writeFile } from 'node:fs/promises'
import { decodeFile, detectEncoding } from '../../shared/text/encoding.ts'
import { decodeBytes } from '../../shared/text/decode-bytes.ts'
import type { Workspace } from '../data/workspace.ts'
import type { FormatOptions } from './format.ts'

/** Bytes for each row of a sample by which its encoding is judged. */
const sampleBytesPerRow = 4096

/** The given encoding, or the detected one. A code page is only a guess, so it is logged. */
export async function chooseEncoding(
  workspace: Workspace,
  file: string,
  { encoding: given, limit = Infinity }: Pick<FormatOptions, 'encoding' | 'limit'>,
): Promise<string> {
  if (given !== undefined) return given
  const encoding = await detectEncoding(file, limit < 2 ** 32 ? limit * sampleBytesPerRow : Infinity)
  if (encoding.startsWith('windows'))
    workspace.warn(`The file is not UTF-8 and is read as ${encoding}; set encoding if its letters look wrong`)
  return encoding
}

/** Returns a copy of the file. */
export async function toUtf8(workspace: Workspace, file: string, encoding: string): Promise<string> {
  const copy = workspace.file('csv')
  await writeFile(copy, decodeFile(file, encoding), { signal: workspace.signal })
  return copy
}

const controls = /[\u0080-\u009F]/g
/** Characters beyond Latin-1, bytes that Windows-1252 lacks, and UTF-8 that was encoded twice. */
const otherOrigin = /[\u0100-\uFFFF\u0081\u008D\u008F\u0090\u009D]|[Â-ß][\u0080-\u009F]|[à-ô][\u0080-¿]{2}/

/**
 * Converting Windows-1252 to UTF-8 as if it were Latin-1 turns quotes, dashes and the euro sign into control
 * characters. Returns a copy in which they are restored if the whole file can have come about in this way, so that
 * no two texts become the same. `head` is the start of the file.
 */
export async function restoreWindows1252(workspace: Workspace, file: string, head: string): Promise<string> {
  // U+0085 alone may be a line break.
  if (!/[\u0080-\u0084\u0086-\u009F]/.test(head) || (await detectEncoding(file)) !== 'utf-8') return file
  for await (const text of decodeFile(file, 'utf-8')) if (otherOrigin.test(text)) return file
  const decoder = new TextDecoder('windows-1252')
  async function* pieces(): AsyncGenerator<string> {
    for await (const text of decodeFile(file, 'utf-8'))
      yield text.replaceAll(controls, (each) => decodeBytes(decoder, Buffer.from(each, 'latin1')))
  }
  const copy = workspace.file('csv')
  await writeFile(copy, pieces(), { signal: workspace.signal })
  workspace.warn(
    'The file is read as Windows-1252 that was converted to UTF-8 as Latin-1; set encoding to utf-8 to keep its control characters',
  )
  return copy
}
