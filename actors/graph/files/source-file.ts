// A file or a row as it was read, and the node that it gives.
import { isUtf8 } from 'node:buffer'
import { hash } from 'node:crypto'
import { extname } from 'node:path'
import { applyPut, defaultTitle, emptyState } from '../store/node-state.ts'
import { graphTextLengthMax } from '../store/operations.ts'
import { orgTitle } from './logseq.ts'
import { readMarkdown } from './markdown.ts'
import { operationsOf } from './record.ts'
import { storedText } from './stored-text/stored-text.ts'
import type { Attachment, PutOperation } from '../model.ts'
import type { NodeFile, NodeState } from '../store/node-state.ts'

/** Names the field of the source that last changed the node. */
export const latestSourceField = 'import:latest'

/** Starts the fields with the row that each table last gave the node. */
export const rowRecordPrefix = 'import:table-1:'

export interface Source {
  /** The path inside the folder. Absent for a row of a table. */
  readonly file?: string | undefined
  /** The bytes of a text file. */
  readonly content?: string | undefined
  readonly encoding?: 'utf8' | 'base64'
  readonly isLogseq?: boolean
  /** The node, unless it is a note. */
  readonly put?: PutOperation
}

export type FileSource = Source & { readonly file: string }

export function markdownSource(file: string, bytes: Buffer, isLogseq: boolean): FileSource {
  const encoding = isUtf8(bytes) ? 'utf8' : 'base64'
  return { file, content: bytes.toString(encoding), encoding, isLogseq }
}

export const attachmentOf = (bytes: Uint8Array): Attachment => ({
  hash: hash('sha256', bytes),
  size: bytes.length,
})

/** A PDF may be plain ASCII, but has offsets that a merge would break. */
export const isPlainText = (file: string, bytes: Buffer): boolean =>
  bytes.length <= graphTextLengthMax && isUtf8(bytes) && !bytes.includes(0) && !/\.(pdf|ai|eps)$/i.test(file)

/** The source of a file that is not a note. */
export function attachmentSource(
  { file, content, isLogseq = false, attachment = defaultTitle(file.normalize('NFC')) }: NodeFile,
  stored: Attachment,
  bytes: Buffer = Buffer.from(content ?? ''),
): FileSource & { put: PutOperation } {
  const id = idOf(file)
  const title = isLogseq && /\.org$/i.test(file) ? orgTitle(id, bytes) : undefined
  const put = { op: 'put', id, type: 'file', title, attachments: { [attachment]: stored } } as const
  return { file, put, ...(content !== undefined && { content, isLogseq }) }
}

export function contentHash(source: Source): string {
  return Object.values(source.put?.attachments ?? {})[0]?.hash ?? hash('sha256', bytesOf(source))
}

export const isMarkdown = (file: string): boolean => /.\.(md|markdown)$/i.test(file)
export const idOf = (file: string): string =>
  (isMarkdown(file) ? file.slice(0, -extname(file).length) : file).normalize('NFC')
/** For the later of two files with one ID, such as a.md and a.markdown, or a name in two Unicode forms. */
export const suffixedId = (id: string, file: string): string => `${id} (${hash('sha256', file).slice(0, 6)})`
export const bytesOf = ({ content = '', encoding }: Source): Buffer => Buffer.from(content, encoding)

const parsed = new WeakMap<Source, PutOperation>()

/** Throws if the file cannot be a note. */
export function putOf(source: Source, warn: (message: string) => void = () => {}): PutOperation {
  const known = source.put ?? parsed.get(source)
  if (known !== undefined) return known
  const row = readMarkdown(idOf(source.file ?? ''), storedText(bytesOf(source)), {
    ...source,
    warn,
  })
  // A merge may exceed the limit for text, and must still be readable.
  const { text } = row
  const put = { ...(operationsOf({ ...row, text: '' })[0] as PutOperation), text: String(text) }
  parsed.set(source, put)
  return put
}

export function nodeFileOf(source: Source): NodeFile | undefined {
  const { put, file, ...rest } = source
  if (file === undefined) return undefined
  return put === undefined
    ? (source as NodeFile)
    : { file, ...rest, attachment: Object.keys(put.attachments ?? {})[0] ?? '' }
}

/** The node that importing the source into an empty graph gives. */
export function stateOf(source: Source): NodeState {
  const put = putOf(source)
  const state = { ...emptyState(put.id), exists: true, file: nodeFileOf(source) }
  applyPut(state, put)
  return state
}
