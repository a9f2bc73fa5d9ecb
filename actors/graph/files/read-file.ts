// Reads a file that is not a note. Text stays in the source, and anything else is stored as an attachment.
import { readFileSync } from 'node:fs'
import { graphTextLengthMax, parseOperations } from '../store/operations.ts'
import { attachmentOf, attachmentSource, isPlainText } from './source-file.ts'
import type { Attachment } from '../model.ts'
import type { Graph } from '../store/graph.ts'
import type { NodeFile } from '../store/node-state.ts'

interface ReadOptions {
  readonly path: string
  readonly measured: Attachment
  readonly author: string
  readonly signal?: AbortSignal
}

export async function readAttachment(
  graph: Graph,
  file: NodeFile,
  { path, measured, author, signal }: ReadOptions,
): Promise<ReturnType<typeof attachmentSource>> {
  const bytes = measured.size <= graphTextLengthMax ? readFileSync(path) : undefined
  const stored = bytes === undefined ? measured : attachmentOf(bytes)
  const content = bytes && isPlainText(file.file, bytes) ? bytes.toString() : undefined
  const source = attachmentSource({ ...file, content }, stored, bytes)
  parseOperations([source.put])
  if (content === undefined) await graph.attachments.storeFrom(path, stored, author, signal)
  return source
}
