// Images and PDFs that do not fit one message. Their parts are stored once, as `attached` events. The state and the
// turns hold only a reference, `data:TYPE;upload,ID`, which is resolved for each model request.
import { checkTexts, invalid } from './input.ts'
import { agentFilesLengthMax } from './tool-output.ts'
import type { Ref } from 'troupe'
import type { AgentState, Entry } from './state.ts'
import type { AgentFile, AgentFilePart, ToolContext } from './types.ts'

/** Characters of base64 in the uploaded files of one message to an agent, which is 10.5 MB. */
const agentUploadLengthMax = 14_000_000
/** Parts of files that one conversation stores. */
const agentUploadPartsMax = 250
/** Each read of the history loads a whole batch of records, so reading parts singly would load them many times. */
const partsPerRead = 20

const uploadIdOf = (url: string): string | undefined => /^data:[^;,]*;upload,(.*)/s.exec(url)?.[1]
const tooLarge = () =>
  invalid(`a message's uploads can have ${(agentUploadLengthMax * 0.75) / 1e6} MB in total`)

/** Returns nothing for a part that is already stored. */
export function readPart({ uploads }: AgentState, given: unknown): AgentFilePart | undefined {
  const { id, offset, base64 } = Object(given) as AgentFilePart
  checkTexts({ id }, 100)
  checkTexts({ base64 }, agentFilesLengthMax)
  const length = uploads?.get(id)?.length ?? 0
  if (offset + base64.length <= length) return undefined
  if (offset !== length) throw invalid(`the next part of "${id}" must have the offset ${length}`)
  if (length + base64.length > agentUploadLengthMax) throw tooLarge()
  if ((uploads?.values().reduce((sum, { parts }) => sum + parts, 0) ?? 0) >= agentUploadPartsMax)
    throw invalid(`the conversation has ${agentUploadPartsMax} parts of files`, 'Start a new conversation.')
  return { id, offset, base64 }
}

/** The total length of the uploads that the files refer to. */
export function uploadedLength({ uploads }: AgentState, files: readonly AgentFile[]): number {
  let total = 0
  for (const id of files.flatMap(({ url }) => uploadIdOf(url) ?? [])) {
    const upload = uploads?.get(id)
    if (upload === undefined)
      throw invalid(`there is no upload "${id.slice(0, 100)}"`, 'Send "attach" first.')
    total += upload.length
  }
  if (total > agentUploadLengthMax) throw tooLarge()
  return total
}

interface Uploaded {
  history(options: {
    events: ['attached']
    limit: number
    before: string | undefined
  }): Promise<{ events: readonly { payload: unknown }[]; next: string | null }>
}

/** Reads the history backwards, until the upload's first part. */
export async function readUpload(self: Uploaded, id: string): Promise<string> {
  const parts: string[] = []
  let before: string | undefined
  do {
    const { events, next } = await self.history({ events: ['attached'], limit: partsPerRead, before })
    for (const { payload } of events) {
      const part = payload as AgentFilePart
      if (part.id !== id) continue
      parts.unshift(part.base64)
      if (part.offset === 0) return parts.join('')
    }
    before = next ?? undefined
  } while (before !== undefined)
  throw invalid(`the upload "${id}" is no longer in the history`)
}

export async function withUploads({ task, run }: Entry, { self, signal }: ToolContext): Promise<Entry> {
  if (!task.uploadedLength) return { task, run }
  const agent = self.ref as unknown as Ref<{ upload(id: string): string }>
  const files = await Array.fromAsync(task.files ?? [], async (file) => {
    const id = uploadIdOf(file.url)
    if (id === undefined) return file
    return {
      ...file,
      url: `${file.url.split(';')[0]};base64,${await agent.ask('upload', id, { retry: { signal } })}`,
    }
  })
  return { task: { ...task, files }, run }
}
