// Converts an agent's turns to the AI SDK's message parts.
type JsonValue = string | number | boolean | null | JsonObject | JsonValue[]
export type JsonObject = { [field: string]: JsonValue | undefined }
export type Described = { providerMetadata?: Record<string, JsonObject> }
export type Cited = {
  citations?: {
    source: { type: 'source'; sourceType: 'url'; id: string; url: string; title?: string } & Described
    startIndex?: number
    endIndex?: number
    citedText?: string
  }[]
}
interface ToolCall {
  readonly tool: string
  readonly arguments: string
  readonly result?: string
  readonly outcome?: 'text' | 'json' | 'error' | 'denied'
  readonly wholeResult?: string
  readonly resultFile?: string
  readonly input?: string
  readonly title?: string
  readonly metadata?: JsonObject
  readonly preliminary?: { result: string; outcome: 'text' | 'json' }
  readonly isDeclared?: boolean
  readonly approval?: { id: string; isApproved?: boolean; childCall?: { tool: string; arguments: string } }
}
type ReplyPart = Described &
  Cited &
  (
    | { type: 'text'; start: number; end?: number }
    | { type: 'reasoning'; text: string }
    | { type: 'refusal'; text: string }
    | { type: 'source'; url: string; title?: string }
    | { type: 'file'; url: string }
    | { type: 'call' }
    | { type: 'call-draft'; tool: string; text: string; isDeclared?: boolean }
  )
type DisplayedFile = { type: 'file'; mediaType?: string; urlType?: string; isUnnamed?: boolean }
type DataPart = { type: `data-${string}`; data: unknown }
interface Reply {
  readonly text: string
  readonly parts?: readonly ReplyPart[] | undefined
  readonly calls: readonly ToolCall[]
}
export interface Turn {
  readonly id: string
  readonly messageId?: string
  readonly prompt: string
  readonly files?: readonly string[]
  readonly fileTypes?: readonly string[]
  /** The transport downloads these. */
  readonly fileUrls?: readonly string[]
  readonly status: string
  readonly draft: string
  readonly draftParts?: readonly ReplyPart[]
  readonly display?: {
    metadata?: unknown
    parts: readonly ({ type: 'text'; length: number } | DisplayedFile | DataPart)[]
  }
  readonly isTruncated?: boolean
  readonly shortenedTurns?: number
  readonly replies: readonly Reply[]
  readonly waitingFor?: { code: string }
  readonly fault?: { code: string; message: string }
}

type Outcome =
  | { state: 'input-streaming'; rawInput: string }
  | { state: 'input-available' }
  | { state: 'approval-requested'; approval: { id: string; descriptor?: unknown } }
  | { state: 'approval-responded'; approval: { id: string; approved: boolean } }
  | { state: 'output-denied'; approval: { id: string; approved: false } }
  | { state: 'output-available'; output: unknown; preliminary?: true }
  | { state: 'output-error'; errorText: string }
export type ToolPart = ({ type: 'dynamic-tool'; toolName: string } | { type: `tool-${string}` }) & {
  toolCallId: string
  title?: string
  input: unknown
  toolMetadata?: JsonObject
  callProviderMetadata?: Record<string, JsonObject>
} & Outcome
export type Source = { type: 'source-url'; sourceId: string; url: string; title?: string } & Described
export type GeneratedFile = { type: 'file'; filename?: never; mediaType: string; url: string }
export type TextPart = Described &
  Cited &
  (
    | { type: 'text'; text: string; state?: 'done' }
    | { type: 'reasoning'; id: string; text: string; state: 'done' }
  )
export type StepPart = TextPart | GeneratedFile | Source | ToolPart
type Part =
  | StepPart
  | DataPart
  | { type: 'step-start' }
  | { type: 'file'; filename: string; mediaType: string; url: string }
type Message<P = Part> = { id: string; role: 'user' | 'assistant'; parts: P[] }
/** Fits a page's `UIMessage` type whichever tools that declares. */
export type UntypedMessage = Message<
  Exclude<Part, GeneratedFile | DataPart | { state: 'input-streaming' } | { type: `tool-${string}` }>
>

export const isOpen = ({ status }: Turn): boolean => status === 'running' || status === 'paused'

function valueOf(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return json
  }
}

function outcomeOf(call: ToolCall, turn: Turn, isTyped: boolean): Outcome {
  const preliminary = isTyped ? call.preliminary : undefined
  const result = call.wholeResult ?? call.result ?? preliminary?.result
  const { id, isApproved, childCall } = (isTyped ? call.approval : undefined) ?? {}
  const described = childCall && {
    descriptor: { toolName: childCall.tool, input: valueOf(childCall.arguments || '{}') },
  }
  if (result === undefined && isOpen(turn)) {
    if (id === undefined) return { state: 'input-available' }
    return isApproved === undefined
      ? { state: 'approval-requested', approval: { id, ...described } }
      : { state: 'approval-responded', approval: { id, ...described, approved: isApproved } }
  }
  // The SDK allows only a granted approval on a part with an output. A child agent can return one after a denial.
  const decided = id !== undefined &&
    isApproved === true && { approval: { id, ...described, approved: true } }
  if (result === undefined)
    return { ...decided, state: 'output-error', errorText: 'Error: the turn was stopped.' }
  const { outcome } = preliminary ?? call
  if (outcome === 'denied' && id !== undefined)
    return { state: 'output-denied', approval: { id, approved: false } }
  if (outcome === 'denied' || outcome === 'error')
    return { ...decided, state: 'output-error', errorText: result }
  return {
    ...decided,
    state: 'output-available',
    output: isTyped && outcome === 'json' ? valueOf(result) : result,
    ...(preliminary && { preliminary: true }),
  }
}

const toolTypeOf = (tool: string, isStatic: boolean | undefined) =>
  isStatic ? { type: `tool-${tool}` as const } : { type: 'dynamic-tool' as const, toolName: tool }

/** Without `typedParts`, a reply has one text, and neither files nor unfinished calls. */
function layoutOf({ parts }: Reply, isTyped: boolean): readonly ReplyPart[] {
  if (parts && isTyped) return parts
  const ofType = (wanted: string) => parts?.filter(({ type }) => type === wanted) ?? []
  return [...ofType('reasoning'), { type: 'text', start: 0 }, ...ofType('source')]
}

/** The AI SDK repeats the metadata of a call on its result. */
function describeCall(call: ToolPart, { providerMetadata }: Described): ToolPart {
  if (providerMetadata === undefined) return call
  const hasResult = call.state === 'output-available' || call.state === 'output-error'
  return {
    ...call,
    callProviderMetadata: providerMetadata,
    ...(hasResult && { resultProviderMetadata: providerMetadata }),
  }
}

function partsOf(reply: Reply, stepId: string, turn: Turn, isTyped: boolean): StepPart[] {
  const calls = Array.from(reply.calls, (call, index): ToolPart => ({
    ...toolTypeOf(call.tool, isTyped && call.isDeclared),
    ...(isTyped && call.title && { title: call.title }),
    ...(isTyped && call.metadata && { toolMetadata: call.metadata }),
    toolCallId: `${stepId}/${index}`,
    input: valueOf((isTyped ? call.input : undefined) ?? (call.arguments || '{}')),
    ...outcomeOf(call, turn, isTyped),
  }))
  const parts: StepPart[] = []
  let draftCalls = 0
  for (const part of layoutOf(reply, isTyped)) {
    const id = `${stepId}/${parts.length}`
    const { providerMetadata, citations } = part
    const details = { ...(providerMetadata && { providerMetadata }), ...(citations && { citations }) }
    switch (part.type) {
      case 'text': {
        const text = reply.text.slice(part.start, part.end)
        if (text) parts.push({ type: 'text', text, state: 'done', ...details })
        break
      }
      case 'reasoning':
        parts.push({ ...part, id, state: 'done' })
        break
      case 'refusal':
        parts.push({ type: 'text', text: part.text, state: 'done', ...details })
        break
      case 'source':
        parts.push({ ...part, type: 'source-url', sourceId: id })
        break
      case 'file':
        if (part.url)
          parts.push({ ...part, mediaType: part.url.slice('data:'.length, part.url.indexOf(';')) })
        break
      case 'call':
        parts.push(...calls.splice(0, 1).map((call) => describeCall(call, part)))
        break
      case 'call-draft':
        // A call that the model had not finished when the turn was stopped never runs.
        if (!isOpen(turn)) break
        parts.push({
          ...toolTypeOf(part.tool, part.isDeclared),
          toolCallId: `${stepId}/${draftCalls++}`,
          state: 'input-streaming',
          input: undefined,
          rawInput: part.text,
        })
    }
  }
  return [...parts, ...calls]
}

/** The parts of each reply of a turn, and then of its draft. */
export function stepsOf(turn: Turn, isTyped: boolean): StepPart[][] {
  const replies = [...turn.replies]
  if (turn.draft || turn.draftParts) replies.push({ text: turn.draft, parts: turn.draftParts, calls: [] })
  const steps = replies.map((reply, step) => partsOf(reply, `${turn.id}/${step}`, turn, isTyped))
  // The SDK shows a step only with its first part, so an empty answer after a tool call adds none.
  if (turn.status === 'completed' && steps.length > 1 && steps.at(-1)?.length === 0) steps.pop()
  return steps
}

/** The SDK's `error` and finish reason do not survive a reload, so an answer also says here that it is incomplete. */
export function metadataOf(turn: Turn, isTyped: boolean): object | undefined {
  const { shortenedTurns, fault } = turn
  const isTruncated = isTyped && turn.isTruncated
  if (!shortenedTurns && !fault && !isTruncated) return undefined
  return {
    ...(isTruncated && { isTruncated }),
    ...(shortenedTurns && { shortenedTurns }),
    ...(fault && { fault: { code: fault.code, message: fault.message } }),
  }
}

type SentPart = { type: string; text?: string; url?: string; mediaType?: string; filename?: string }

function displayedFile({ url = '', mediaType, filename }: SentPart): DisplayedFile {
  const urlType = /^data:([^,]*);base64,/.exec(url)?.[1]
  return {
    type: 'file',
    ...(mediaType !== undefined && { mediaType }),
    ...(urlType !== undefined && { urlType }),
    ...(filename === undefined && { isUnnamed: true }),
  }
}

/** What the agent must store of a user's message besides its text and files. A single text needs nothing. */
export function displayOf({
  parts,
  metadata,
}: {
  parts: readonly SentPart[]
  metadata?: unknown
}): object | undefined {
  const isUsual = parts.length === 1 && parts[0]?.type === 'text'
  if (isUsual && metadata === undefined) return undefined
  return {
    ...(metadata !== undefined && { metadata }),
    parts: parts.map((part) => {
      if (part.type === 'text') return { type: 'text', length: part.text?.length }
      return part.type === 'file' ? displayedFile(part) : part
    }),
  }
}

function questionOf(turn: Turn, isTyped: boolean): Message {
  const { prompt, display } = turn
  const files = (turn.files ?? []).map((filename, index) => ({
    type: 'file' as const,
    filename,
    mediaType: turn.fileTypes?.[index] ?? '',
    url: turn.fileUrls?.[index] ?? '',
  }))
  const head = { id: turn.messageId ?? turn.id, role: 'user' as const }
  if (!isTyped || display === undefined)
    return { ...head, parts: isTyped && prompt === '' ? files : [...files, { type: 'text', text: prompt }] }
  let start = 0
  const parts = display.parts.flatMap((part): Part[] => {
    if (part.type === 'file') {
      const { filename = '', mediaType = '', url = '' } = files.shift() ?? {}
      const file = { type: part.type, mediaType: part.mediaType ?? mediaType, url }
      return [part.isUnnamed ? file : { ...file, filename }]
    }
    if (part.type !== 'text') return [part]
    const text = prompt.slice(start, start + part.length)
    start += part.length + '\n'.length
    return [{ type: 'text', text }]
  })
  return { ...head, ...display, parts }
}

export function messagesOf(turn: Turn, isTyped: boolean, isLast: boolean): Message[] {
  const { id } = turn
  const question = questionOf(turn, isTyped)
  const parts: Part[] = []
  const metadata = metadataOf(turn, isTyped)
  const answer: Message = { id: `${id}/answer`, role: 'assistant', parts, ...(metadata && { metadata }) }
  // The SDK appends a resumed answer to the chat, unless a message with its id already holds its place.
  if (isOpen(turn)) return isLast ? [question] : [question, answer]
  for (const step of stepsOf(turn, isTyped)) {
    if (isTyped) parts.push({ type: 'step-start' })
    parts.push(...step)
  }
  return [question, answer]
}
