// Validates what callers send to an agent.
import { isUtf8 } from 'node:buffer'
import { Fault } from 'troupe'
import * as v from 'valibot'
import { flag, list, parse, pathText, string } from '../../shared/schemas.ts'
import { agentFilesLengthMax, filesLength, isMedia } from './tool-output.ts'
import type { Schema } from '../../shared/schemas.ts'
import type { AgentDecision, AgentFile, AgentMessage, AgentSpec } from './types.ts'

/** Characters in an agent's prompt, or in a message to it. */
const agentPromptLengthMax = 200_000
/** Characters in the id of a message to an agent, or the reason of a decision. */
const agentLabelLengthMax = 1_000
/** Characters of JSON in the body of a message to an agent, and in its metadata and data parts. */
const agentBodyLengthMax = 20_000

const prompt = string(agentPromptLengthMax)
const label = string(agentLabelLengthMax)
const fileSchema = v.object(
  { filename: v.optional(label), url: v.string('must be a data URL') },
  'must be an object',
)
const messageSchema = v.object({ id: label, text: prompt, files: v.optional(list(fileSchema, 20), []) })
const replacesSchema = v.object({ replaces: v.optional(label) })
const textPart = v.object({ type: v.literal('text'), length: v.pipe(v.number(), v.integer(), v.minValue(0)) })
const partSchema = v.intersect([
  v.union([textPart, v.object({ type: v.pipe(v.string(), v.regex(/^(file$|data-)/)) })]),
  // A comma would end the header of the file's URL, and so change its content.
  v.object({ mediaType: v.optional(v.string()), urlType: v.optional(v.pipe(v.string(), v.excludes(','))) }),
])
const displaySchema = v.object({ parts: v.array(partSchema) })
const decisionSchema = v.object({ id: prompt, reason: v.optional(label, ''), isApproved: flag })

export function invalid(problem: string, hint = 'See docs/apps/agents/agents.md.'): Fault {
  return new Fault('agent-invalid', `Cannot use the agent: ${problem}`, { hint })
}

function read<T>(schema: Schema<T>, given: unknown): T {
  return parse(schema, Object(given), (path, problem) => {
    throw invalid(`${pathText('', path)} ${problem}`)
  })
}

export function checkTexts(fields: Record<string, unknown>, lengthMax: number = agentPromptLengthMax): void {
  read(v.record(v.string(), string(lengthMax)), fields)
}

/** Copies only the known fields, because the message can come from a browser. */
export function readMessage(
  given: unknown,
  replacedFiles: readonly AgentFile[] = [],
): Required<Pick<AgentMessage, 'id' | 'text' | 'files'>> {
  const { id, text, files: sent } = read(messageSchema, given)
  // After a reload, a page without `typedParts` has only the names of the files that it sends again.
  const unused = [...replacedFiles]
  const files = sent.map((file) => {
    const index = file.url === '' ? unused.findIndex(({ filename }) => filename === file.filename) : -1
    return readFile(index < 0 ? file : (unused.splice(index, 1)[0] ?? file))
  })
  const ambiguous = unused.find(({ filename }) =>
    sent.some((file) => file.url === '' && file.filename === filename),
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
  return read(replacesSchema, given).replaces
}

const mismatch = () => invalid("display.parts must list the message's text, files and data parts")

/** The parts must cover the text and the files, so that a page shows staff everything that the model has read. */
export function readDisplay({ display, text, files = [] }: AgentMessage): AgentMessage['display'] {
  const json = JSON.stringify(display)
  checkTexts({ 'the JSON of the metadata and data parts': json }, agentBodyLengthMax)
  const shown: unknown = JSON.parse(json)
  if (!v.is(displaySchema, shown)) throw mismatch()
  const { metadata, parts } = shown as NonNullable<AgentMessage['display']>
  let end = -1
  for (const part of shown.parts) {
    if (!v.is(textPart, part)) continue
    if (end >= 0 && text[end] !== '\n') throw mismatch()
    end += 1 + part.length
  }
  const fileCount = shown.parts.filter(({ type }) => type === 'file').length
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

function readFile({ filename = 'file', url }: v.InferOutput<typeof fileSchema>): AgentFile {
  if (isMedia(/^data:([^;,]*);upload,/.exec(url)?.[1] ?? '')) return { filename, url }
  const [head, type = ''] = /^data:([^;,]*)(?:;[^,]{0,200})?;base64,/.exec(url) ?? []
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
  return read(decisionSchema, given)
}
