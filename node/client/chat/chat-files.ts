// Transfers the files of a chat that are too large for a message or for the agent's view.
import { fromBase64 } from '../../../runtime/base/bytes/text-encodings.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Turn } from './chat-parts.ts'

interface Conversation {
  ask(name: 'attach' | 'history', payload: object, options: { retry: true }): Promise<unknown>
}

/** Characters of files that go inside a message. Larger images and PDFs are uploaded before it, in parts. */
const inlineLength = 1_000_000
const partLength = 800_000

/** `randomUUID` is missing on a page that is served over plain HTTP. */
export const newId = (): string => crypto.getRandomValues(new Uint32Array(4)).join('-')

/** `uploaded` has the references of earlier uploads, so that a regenerated message does not store its files again. */
export async function uploadLarge(
  agent: Conversation,
  files: readonly { url?: string }[],
  uploaded: Map<string, string>,
): Promise<readonly object[]> {
  const fitInline = files.reduce((sum, { url = '' }) => sum + url.length, 0) <= inlineLength
  for (const { url = '' } of fitInline ? [] : files) {
    const [head, type] = /^data:(image\/\w+|application\/pdf);base64,/.exec(url) ?? []
    if (head === undefined || uploaded.has(url)) continue
    const id = newId()
    for (let start = head.length; start < url.length; start += partLength) {
      const part = { id, offset: start - head.length, base64: url.slice(start, start + partLength) }
      await agent.ask('attach', part, { retry: true })
    }
    uploaded.set(url, `data:${type};upload,${id}`)
  }
  return Array.from(files, (file) => ({ ...file, url: uploaded.get(file.url ?? '') ?? file.url }))
}

/** Fills in the content of a turn's attachments, and adds their references to `uploaded`. */
export async function withAttachments(
  agent: Conversation,
  turn: Turn,
  uploaded: Map<string, string>,
): Promise<Turn> {
  const displayed = turn.display?.parts.filter((part) => part.type === 'file')
  const fileUrls: string[] = []
  for (const [index, type] of (turn.fileTypes ?? []).entries()) {
    const reply = await agent
      .ask('history', { file: `${index}:${turn.id}` }, { retry: true })
      .catch((error: unknown) => {
        if (!Fault.is(error) || error.code !== 'access-denied') throw error
      })
    // The service keeps the content of attachments private.
    if (reply === undefined) return turn
    const { base64, reference } = reply as { base64: string; reference?: string }
    const url = `data:${displayed?.[index]?.urlType ?? type};base64,${base64}`
    if (reference) uploaded.set(url, reference)
    fileUrls.push(url)
  }
  return { ...turn, fileUrls }
}

const isReference = (url: string): boolean => /^data:[^;]*;upload,/.test(url)

function decodeText(base64: string): string {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(fromBase64(base64))
}

/** Returns a function that fills in a turn's generated files and large tool results. It downloads each of them once. */
export function downloader(agent: Conversation): (turn: Turn) => Promise<Turn> {
  const contents = new Map<string, string>()
  const download = async (file: string, decode: (base64: string) => string) => {
    if (!contents.has(file)) {
      const { base64 } = (await agent.ask('history', { file }, { retry: true })) as { base64: string }
      contents.set(file, decode(base64))
    }
    return contents.get(file) ?? ''
  }
  return async (turn) => {
    const replies = structuredClone(turn.replies)
    for (const { parts = [], calls } of replies) {
      for (const part of parts)
        if (part.type === 'file' && isReference(part.url))
          part.url = await download(part.url, (base64) => `${part.url.split(';')[0]};base64,${base64}`)
      for (const call of calls)
        if (call.resultFile) Object.assign(call, { wholeResult: await download(call.resultFile, decodeText) })
    }
    return { ...turn, replies }
  }
}
