// What a node was last imported from. It is the base for merging the next import, and the original for an export.
import { isUtf8 } from 'node:buffer'
import { hash } from 'node:crypto'
import { extname } from 'node:path'
import { defaultTitle, emptyState, getField } from '../store/node-state.ts'
import { applyPut } from '../store/transaction.ts'
import { orgTitle } from './logseq.ts'
import { readMarkdown } from './markdown.ts'
import { operationsOf } from './record.ts'
import { decodeUnchecked } from '../../shared/text/encoding.ts'
import type { PutOperation } from '../model.ts'
import type { NodeState } from '../store/node-state.ts'

/** Names the field of the source that last changed the node. */
export const latestSourceField = 'import:latest'

/** Stored in the field `import:DEVICE:FOLDER`, because each copy of a folder changes at its own pace. */
export interface Source {
  /** The path inside the folder. Absent for a row of a table. */
  readonly file?: string | undefined
  /** The bytes of a Markdown file. */
  readonly content?: string | undefined
  readonly encoding?: 'utf8' | 'base64'
  readonly isLogseq?: boolean
  /** The content of anything else. */
  readonly put?: PutOperation
}

export function markdownSource(file: string, bytes: Buffer, isLogseq: boolean): Source {
  const encoding = isUtf8(bytes) ? 'utf8' : 'base64'
  return { file, content: bytes.toString(encoding), encoding, isLogseq }
}

/** A source does not record its code page, so a file whose text would be guessed wrongly is stored as UTF-8. */
export function storableBytes(bytes: Buffer, text: string): Buffer {
  const givesText = (candidate: Buffer): boolean => {
    try {
      return decodeUnchecked(candidate) === text
    } catch {
      return false
    }
  }
  return [bytes, Buffer.from(text)].find(givesText) ?? Buffer.from(`\ufeff${text}`)
}

/** The source of a file that is not a note. The caller stores its content. */
export function attachmentSource(
  file: string,
  bytes: Buffer,
  isLogseq: boolean,
  name: string = defaultTitle(file.normalize('NFC')),
): { file: string; put: PutOperation } {
  const id = idOf(file)
  const attachments = {
    [name]: { hash: hash('sha256', bytes), size: bytes.length },
  }
  const title = isLogseq && /\.org$/i.test(file) ? orgTitle(id, bytes) : undefined
  return { file, put: { op: 'put', id, type: 'file', title, attachments } }
}

export const isMarkdown = (file: string): boolean => /.\.(md|markdown)$/i.test(file)
export const idOf = (file: string): string =>
  (isMarkdown(file) ? file.slice(0, -extname(file).length) : file).normalize('NFC')
export const bytesOf = ({ content = '', encoding }: Source): Buffer => Buffer.from(content, encoding)

export function sourceIn(state: NodeState, field: string): Source | undefined {
  return (getField(state, field) as Source | null) ?? undefined
}

export function latestSource(state: NodeState): Source | undefined {
  return sourceIn(state, String(getField(state, latestSourceField)))
}

/** Throws if the file cannot be a note. */
export function putOf(source: Source, warn: (message: string) => void = () => {}): PutOperation {
  if (source.put !== undefined) return source.put
  const row = readMarkdown(idOf(source.file ?? ''), decodeUnchecked(bytesOf(source), warn), {
    ...source,
    warn,
  })
  return operationsOf(row)[0] as PutOperation
}

/** The node that importing the source into an empty graph gives. */
export function stateOf(source: Source): NodeState {
  const state = { ...emptyState(), exists: true }
  applyPut(state, putOf(source))
  return state
}
