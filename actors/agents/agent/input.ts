// Validates what callers send to an agent.
import { isUtf8 } from 'node:buffer'
import { Fault } from 'troupe'
import { agentFilesLengthMax, filesLength, isMedia } from './tool-output.ts'
import type { AgentDecision, AgentFile, AgentMessage, AgentSpec } from './types.ts'

/** Characters in an agent's prompt, or in a message to it. */
const agentPromptLengthMax = 200_000
/** Characters in the id of a message to an agent, or the reason of a decision. */
const agentLabelLengthMax = 1_000
/** Characters of JSON in the body of a message to an agent, and in its metadata and data parts. */
const agentBodyLengthMax = 20_000

export function invalid(problem: string, hint = 'See docs/apps/agents/agents.md.'): Fault {
  return new Fault('agent-invalid', `Cannot use the agent: ${problem}`, { hint })
}

export function checkTexts(fields: Record<string, unknown>, lengthMax: number = agentPromptLengthMax): void {
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value !== 'string' || value.length > lengthMax)
      throw invalid(`${name} must be text of at most ${lengthMax} characters`)
  }
}

/** Copies only the known fields, because the message can come from a browser. */
export function readMessage(
  given: unknown,
  replacedFiles: readonly AgentFile[] = [],
): Required<Pick<AgentMessage, 'id' | 'text' | 'files'>> {
  const { id, text, files: list = [] } = Object(given) as AgentMessage
  checkTexts({ id }, agentLabelLengthMax)
  checkTexts({ text })
  if (!Array.isArray(list) || list.length > 20) throw invalid('files must be a list of at most 20')
  // After a reload, a page without `typedParts` has only the names of the files that it sends again.
  const unused = [...replacedFiles]
  const files = list.map((file: AgentFile | undefined) => {
    const index = file?.url === '' ? unused.findIndex(({ filename }) => filename === file.filename) : -1
    return readFile(index < 0 ? file : unused.splice(index, 1)[0])
  })
  const ambiguous = unused.find(({ filename }) =>
    list.some((file: AgentFile) => file.url === '' && file.filename === filename),
  )
  if (ambiguous)
    throw invalid(
      `several files of the message are named "${ambiguous.filename}"`,
      'Keep all of them, or attach the files that you want again.',
    )
  if (filesLength(files) > agentFilesLengthMax)
    throw invalid(`a message's files can have ${(agentFilesLengthMax * 0.75) / 1_000} kB in total`)
  if (text.trim() === '' && files.length === 0) throw invalid('text must not be blank')
  return { id, text, files }
}

export function readReplaces(given: unknown): string | undefined {
  const { replaces } = Object(given) as AgentMessage
  if (replaces !== undefined) checkTexts({ replaces }, agentLabelLengthMax)
  return replaces
}

const mismatch = () => invalid("display.parts must list the message's text, files and data parts")

/** The parts must cover the text and the files, so that a page shows staff everything that the model has read. */
export function readDisplay({ display, text, files = [] }: AgentMessage): AgentMessage['display'] {
  const json = JSON.stringify(display)
  checkTexts({ 'the JSON of the metadata and data parts': json }, agentBodyLengthMax)
  const { metadata, parts } = Object(JSON.parse(json)) as NonNullable<AgentMessage['display']>
  if (!Array.isArray(parts)) throw mismatch()
  let [end, fileCount] = [-1, 0]
  for (const part of parts as unknown[]) {
    const {
      type,
      length,
      mediaType = '',
      urlType = '',
    } = Object(part) as Record<string, unknown> & { length: number }
    // A comma would end the header of the file's URL, and so change its content.
    if (typeof mediaType !== 'string' || typeof urlType !== 'string' || urlType.includes(','))
      throw mismatch()
    if (type === 'file') fileCount++
    else if (type === 'text' && Number.isInteger(length) && length >= 0 && (end < 0 || text[end] === '\n'))
      end += 1 + length
    else if (typeof type !== 'string' || !type.startsWith('data-')) throw mismatch()
  }
  if (Math.max(end, 0) !== text.length || fileCount !== files.length) throw mismatch()
  return { parts, ...(metadata !== undefined && { metadata }) }
}

export async function readBody(
  schema: NonNullable<AgentSpec['body']>,
  given: unknown = {},
): Promise<unknown> {
  checkTexts({ 'the JSON of body': JSON.stringify(given) }, agentBodyLengthMax)
  const result = await schema['~standard'].validate(given)
  if (!result.issues) return result.value
  const problems = result.issues.map(({ message, path = [] }) => {
    const field = path.map((part) => String(typeof part === 'object' ? part.key : part)).join('.')
    return field ? `${field}: ${message}` : message
  })
  throw invalid(`the body is invalid: ${problems.join('; ')}`)
}

export const bytesOf = (url: string): Buffer => Buffer.from(url.slice(url.indexOf(',') + 1), 'base64')

function readFile(given: unknown): AgentFile {
  const { filename = 'file', url } = Object(given) as AgentFile
  checkTexts({ filename }, agentLabelLengthMax)
  if (typeof url === 'string' && isMedia(/^data:([^;,]*);upload,/.exec(url)?.[1] ?? ''))
    return { filename, url }
  const [head, type = ''] =
    /^data:([^;,]*)(?:;[^,]{0,200})?;base64,/.exec(typeof url === 'string' ? url : '') ?? []
  if (head !== undefined) {
    const data = url.slice(head.length)
    if (isMedia(type)) return { filename, url: `data:${type};base64,${data}` }
    // Browsers give text files many types, such as application/vnd.ms-excel for CSV, so the bytes decide.
    const bytes = bytesOf(url)
    if (isUtf8(bytes) && !bytes.includes(0)) return { filename, url: `data:text/plain;base64,${data}` }
  }
  throw invalid(`"${filename}" must be a PNG, JPEG, GIF, WebP, PDF or UTF-8 text, in a base64 data URL`)
}

export function readDecision(given: unknown): Required<AgentDecision> {
  const { id, isApproved, reason = '' } = Object(given) as AgentDecision
  checkTexts({ id })
  checkTexts({ reason }, agentLabelLengthMax)
  if (typeof isApproved !== 'boolean') throw invalid('isApproved must be true or false')
  return { id, isApproved, reason }
}
