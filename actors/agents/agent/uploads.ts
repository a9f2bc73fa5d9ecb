// Large files: attachments, generated images and tool results. Their parts are stored once, as `attached` events, so
// that snapshots and views stay small. The turns hold only a reference, `data:TYPE;upload,ID`.
import { hash } from 'node:crypto'
import { findTurn } from './archive.ts'
import { checkTexts, invalid } from './input.ts'
import { agentFilesLengthMax, filesLength } from './tool-output.ts'
import type { HistoryReader } from './archive.ts'
import type { AgentState, Step } from './state.ts'
import type { AgentFile, AgentFilePart, AgentView } from './types.ts'

/** Characters of base64 in the uploaded files of one message to an agent, which is 10.5 MB. */
const agentUploadLengthMax = 14_000_000
/** Parts of files that one conversation stores. */
const agentUploadPartsMax = 250
/** Each read of the history loads a whole batch of records, so reading parts singly would load them many times. */
const partsPerRead = 20

/** Characters of a file or a tool's result that an agent keeps inside its turn. */
const inlineLengthMax = 100_000
/** Begins the ids of the files that the agent stores itself. */
const ownPrefix = 'troupe/'
const outputPrefix = `${ownPrefix}output/`

export const uploadIdOf = (url: string): string | undefined => /^data:[^;,]*;upload,(.*)/s.exec(url)?.[1]
const tooLarge = () =>
  invalid(`a message's uploads can have ${(agentUploadLengthMax * 0.75) / 1e6} MB in total`)

/** Returns nothing for a part that is already stored. */
export function readPart({ uploads }: AgentState, given: unknown): AgentFilePart | undefined {
  const { id, offset, base64 } = Object(given) as AgentFilePart
  checkTexts({ id }, 100)
  checkTexts({ base64 }, agentFilesLengthMax)
  if (id.startsWith(ownPrefix)) throw invalid(`the id of a file must not start with "${ownPrefix}"`)
  const length = uploads?.get(id)?.length ?? 0
  if (offset + base64.length <= length) return undefined
  if (offset !== length) throw invalid(`the next part of "${id}" must have the offset ${length}`)
  if (length + base64.length > agentUploadLengthMax) throw tooLarge()
  const attached = [...(uploads ?? [])].filter(([key]) => !key.startsWith(ownPrefix))
  if (attached.reduce((sum, [, { parts }]) => sum + parts, 0) >= agentUploadPartsMax)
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

/** Reads the history backwards, until the upload's first part. */
export async function readUpload(self: HistoryReader<['attached']>, id: string): Promise<string> {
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

/** `file` is the reference of a generated file or a tool's result, or `INDEX:TURN` for an attachment. */
export async function readFile(
  self: HistoryReader<['attached'] | ['archived']>,
  file: string,
): Promise<Pick<AgentView, 'base64' | 'reference'>> {
  checkTexts({ file }, 2_000)
  const outputId = uploadIdOf(file)
  if (outputId?.startsWith(outputPrefix) && self.state.uploads?.has(outputId))
    return { base64: await readUpload(self, outputId) }
  const [, index, turnId] = /^(\d+):(.*)/s.exec(file) ?? []
  const turn = turnId === undefined ? undefined : await findTurn(self, turnId)
  const url = turn?.task.files?.[Number(index)]?.url
  if (url === undefined) throw invalid(`the conversation has no file "${file}"`)
  const id = uploadIdOf(url)
  return id === undefined
    ? { base64: url.slice(url.indexOf(',') + 1) }
    : { base64: await readUpload(self, id), reference: url }
}

type Store = (part: AgentFilePart) => Promise<unknown>

const referenceOf = (id: string, url: string): string => `${url.slice(0, url.indexOf(';'))};upload,${id}`

/** Returns the reference. A repeat after a crash starts at offset 0 again, which replaces the earlier parts. */
async function storeFile(id: string, url: string, store: Store): Promise<string> {
  const base64 = url.slice(url.indexOf(',') + 1)
  for (let offset = 0; offset < base64.length; offset += agentFilesLengthMax)
    await store({ id, offset, base64: base64.slice(offset, offset + agentFilesLengthMax) })
  return referenceOf(id, url)
}

/** Replaces the large images and PDFs inside a message with references. A file that is sent again is not stored again. */
export function storeAttachments(
  { uploads }: AgentState,
  files: readonly AgentFile[],
  store: Store,
): Promise<AgentFile[]> {
  return Array.fromAsync(files, async (file) => {
    if (file.url.length <= inlineLengthMax || file.url.startsWith('data:text/') || uploadIdOf(file.url))
      return file
    const id = `${ownPrefix}input/${hash('sha256', file.url)}`
    // A file inside a message fits one part, so a known id has the whole file.
    return {
      ...file,
      url: uploads?.has(id) ? referenceOf(id, file.url) : await storeFile(id, file.url, store),
    }
  })
}

/** Replaces a step's large files and result with references. Without `store`, only what fits the turn is kept. */
export async function storeOutputs(stepKey: string, step: Step, store: Store | undefined): Promise<Step> {
  const { wholeResult = '', parts, ...details } = step.details ?? {}
  const idOf = (index: number) => `${outputPrefix}${hash('sha256', stepKey)}/${index}`
  if (wholeResult.length > inlineLengthMax) {
    const fits = Buffer.byteLength(wholeResult) <= agentUploadLengthMax * 0.75
    if (!store || !fits || details.isPrivate || details.outcome === 'error') return { ...step, details }
    const url = `data:text/plain;base64,${Buffer.from(wholeResult).toString('base64')}`
    return { ...step, details: { ...details, resultFile: await storeFile(idOf(0), url, store) } }
  }
  const length = filesLength(parts?.filter((part) => part.type === 'file'))
  if (parts === undefined || length <= inlineLengthMax) return step
  const lengthMax = store ? agentUploadLengthMax : agentFilesLengthMax
  if (length > lengthMax) {
    const message = `The images of the answer exceed ${(lengthMax * 0.75) / 1e6} MB`
    return {
      ...step,
      details: { ...details, parts: parts.filter(({ type }) => type !== 'file') },
      fault: { code: 'agent-result-invalid', message, hint: 'Ask for fewer or smaller images.' },
    }
  }
  const stored = await Array.fromAsync(parts, async (part, index) =>
    store && part.type === 'file' ? { ...part, url: await storeFile(idOf(index), part.url, store) } : part,
  )
  return { ...step, details: { ...details, parts: stored } }
}
