// Converts an agent's turns to the AI SDK's message parts, and to the chunks from which `useChat` builds the same parts.
interface ToolCall {
  readonly tool: string
  readonly arguments: string
  readonly result?: string
  readonly outcome?: 'text' | 'json' | 'error' | 'denied'
  readonly wholeResult?: string
  readonly isDeclared?: boolean
  readonly approval?: { id: string; isApproved?: boolean; childCall?: { tool: string; arguments: string } }
}
interface Reply {
  readonly text: string
  readonly reasoning?: string | undefined
  readonly sources?: readonly { url: string; title?: string }[]
  readonly images?: readonly string[]
  readonly calls: readonly ToolCall[]
}
export interface Turn {
  readonly id: string
  readonly messageId?: string
  readonly prompt: string
  readonly files?: readonly string[]
  readonly fileTypes?: readonly string[]
  readonly status: string
  readonly draft: string
  readonly draftReasoning?: string
  readonly isTruncated?: boolean
  readonly shortenedTurns?: number
  readonly replies: readonly Reply[]
  readonly waitingFor?: { code: string }
  readonly fault?: { code: string; message: string }
}

type Outcome =
  | { state: 'input-available' }
  | { state: 'approval-requested'; approval: { id: string; descriptor?: unknown } }
  | { state: 'approval-responded'; approval: { id: string; approved: boolean } }
  | { state: 'output-denied'; approval: { id: string; approved: false } }
  | { state: 'output-available'; output: unknown }
  | { state: 'output-error'; errorText: string }
type ToolPart = ({ type: 'dynamic-tool'; toolName: string } | { type: `tool-${string}` }) & {
  toolCallId: string
  input: unknown
} & Outcome
type Source = { type: 'source-url'; sourceId: string; url: string; title?: string }
type GeneratedFile = { type: 'file'; filename?: never; mediaType: string; url: string }
type Part =
  | { type: 'step-start' }
  | { type: 'text'; text: string; state?: 'done' }
  | { type: 'reasoning'; id: string; text: string; state: 'done' }
  | { type: 'file'; filename: string; mediaType: string; url: string }
  | GeneratedFile
  | Source
  | ToolPart
type Message<P = Part> = { id: string; role: 'user' | 'assistant'; parts: P[] }
/** Fits a page's `UIMessage` type whichever tools that declares. */
export type UntypedMessage = Message<Exclude<Part, GeneratedFile | { type: `tool-${string}` }>>
export type Chunk =
  | { type: 'start'; messageId: string }
  | { type: 'start-step' | 'finish-step' | 'reset-step' }
  | { type: 'finish'; finishReason?: 'stop' | 'length' | 'content-filter' | 'tool-calls' }
  | { type: 'text-start' | 'text-end' | 'reasoning-start' | 'reasoning-end'; id: string }
  | { type: 'text-delta' | 'reasoning-delta'; id: string; delta: string }
  | Source
  | GeneratedFile
  | {
      type: 'tool-input-available'
      toolCallId: string
      toolName: string
      input: unknown
      dynamic: boolean
      providerExecuted: true
    }
  | { type: 'tool-approval-request'; toolCallId: string; approvalId: string; approvalDescriptor?: unknown }
  | { type: 'tool-approval-response'; approvalId: string; approved: boolean }
  | { type: 'tool-output-denied'; toolCallId: string }
  | { type: 'tool-output-available'; toolCallId: string; output: unknown }
  | { type: 'tool-output-error'; toolCallId: string; errorText: string }
  | { type: 'message-metadata'; messageMetadata: unknown }
  | { type: 'error'; errorText: string }

export const isOpen = ({ status }: Turn): boolean => status === 'running' || status === 'paused'

function valueOf(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return json
  }
}

function outcomeOf(call: ToolCall, turn: Turn, isTyped: boolean): Outcome {
  const result = call.wholeResult ?? call.result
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
  const decided = id !== undefined && {
    approval: { id, ...described, ...(isApproved !== undefined && { approved: isApproved }) },
  }
  if (result === undefined)
    return { ...decided, state: 'output-error', errorText: 'Error: the turn was stopped.' }
  // A server of release 0.3.0 sends no outcome.
  const { outcome = result.startsWith('Error:') ? 'error' : 'text' } = call
  if (outcome === 'denied' && id !== undefined)
    return { state: 'output-denied', approval: { id, approved: false } }
  if (outcome === 'denied' || outcome === 'error')
    return { ...decided, state: 'output-error', errorText: result }
  return {
    ...decided,
    state: 'output-available',
    output: isTyped && outcome === 'json' ? valueOf(result) : result,
  }
}

/** The replies of a turn, and then its draft. */
function stepsOf(turn: Turn, isTyped: boolean) {
  const replies = [...turn.replies]
  if (turn.draft || turn.draftReasoning)
    replies.push({ text: turn.draft, reasoning: turn.draftReasoning, calls: [] })
  return replies.map(({ text, reasoning = '', sources = [], images = [], calls }, step) => ({
    text,
    reasoning,
    sources: Array.from(sources, (source, index): Source => ({
      type: 'source-url',
      sourceId: `${turn.id}/${step}/${index}`,
      ...source,
    })),
    files: (isTyped ? images : []).map((url): GeneratedFile => ({
      type: 'file',
      mediaType: url.slice('data:'.length, url.indexOf(';')),
      url,
    })),
    calls: Array.from(calls, (call, index): ToolPart => ({
      ...(isTyped && call.isDeclared
        ? { type: `tool-${call.tool}` as const }
        : { type: 'dynamic-tool' as const, toolName: call.tool }),
      toolCallId: `${turn.id}/${step}/${index}`,
      input: valueOf(call.arguments || '{}'),
      ...outcomeOf(call, turn, isTyped),
    })),
  }))
}

/** The SDK's `error` does not survive a reload, so a finished answer also has its failure here. */
function metadataOf({ shortenedTurns, fault }: Turn): object | undefined {
  if (!shortenedTurns && !fault) return undefined
  return {
    ...(shortenedTurns && { shortenedTurns }),
    ...(fault && { fault: { code: fault.code, message: fault.message } }),
  }
}

export function messagesOf(turn: Turn, isTyped: boolean, isLast: boolean): Message[] {
  const { id } = turn
  const files = (turn.files ?? []).map((filename, index): Part => ({
    type: 'file',
    filename,
    mediaType: turn.fileTypes?.[index] ?? '',
    url: '',
  }))
  const question: Message = {
    id: turn.messageId ?? id,
    role: 'user',
    parts: isTyped && turn.prompt === '' ? files : [...files, { type: 'text', text: turn.prompt }],
  }
  const parts: Part[] = []
  const metadata = metadataOf(turn)
  const answer: Message = { id: `${id}/answer`, role: 'assistant', parts, ...(metadata && { metadata }) }
  // The SDK appends a resumed answer to the chat, unless a message with its id already holds its place.
  if (isOpen(turn)) return isLast ? [question] : [question, answer]
  for (const { text, reasoning, sources, files: generated, calls } of stepsOf(turn, isTyped)) {
    if (isTyped) parts.push({ type: 'step-start' })
    if (reasoning) parts.push({ type: 'reasoning', id, text: reasoning, state: 'done' })
    if (text) parts.push({ type: 'text', text, state: 'done' })
    parts.push(...sources, ...generated, ...calls)
  }
  return [question, answer]
}

/** All chunks that lead to the part's state. `providerExecuted` keeps the page from running the tool or resending. */
function* chunksOf(part: ToolPart): Generator<Chunk> {
  const { toolCallId, input } = part
  const toolName = part.type === 'dynamic-tool' ? part.toolName : part.type.slice('tool-'.length)
  yield {
    type: 'tool-input-available',
    toolCallId,
    toolName,
    input,
    dynamic: part.type === 'dynamic-tool',
    providerExecuted: true,
  }
  if ('approval' in part) {
    const { approval } = part
    yield {
      type: 'tool-approval-request',
      toolCallId,
      approvalId: approval.id,
      ...('descriptor' in approval && { approvalDescriptor: approval.descriptor }),
    }
    if ('approved' in approval)
      yield { type: 'tool-approval-response', approvalId: approval.id, approved: approval.approved }
  }
  if (part.state === 'output-denied') yield { type: 'tool-output-denied', toolCallId }
  if (part.state === 'output-available')
    yield { type: 'tool-output-available', toolCallId, output: part.output }
  if (part.state === 'output-error')
    yield { type: 'tool-output-error', toolCallId, errorText: part.errorText }
}

type Texts = { reasoning: string; text: string }
const noTexts: Texts = { reasoning: '', text: '' }

function* textChunks(id: string, shown: Texts, next: Texts, isClosing: boolean): Generator<Chunk> {
  // A model call that is repeated after a failure can write another text, and reasoning can arrive after the text.
  const continues =
    next.text.startsWith(shown.text) &&
    (shown.text ? next.reasoning === shown.reasoning : next.reasoning.startsWith(shown.reasoning))
  if (!continues) yield { type: 'reset-step' }
  const before = continues ? shown : noTexts
  for (const kind of ['reasoning', 'text'] as const) {
    if (!next[kind] || (kind === 'reasoning' && before.text)) continue
    if (!before[kind]) yield { type: `${kind}-start`, id }
    if (next[kind] !== before[kind])
      yield { type: `${kind}-delta`, id, delta: next[kind].slice(before[kind].length) }
    if (isClosing || (kind === 'reasoning' && next.text)) yield { type: `${kind}-end`, id }
  }
}

/** Returns a function that yields what each new state of a turn adds. */
export function encoder(id: string, isTyped: boolean): (turn: Turn) => Generator<Chunk> {
  const sent = new Set<string>()
  let openStep = 0
  /** What the page has of the open step, once that has started. */
  let shown: Texts | undefined
  let cause: string | null = null
  return function* (turn) {
    const steps = stepsOf(turn, isTyped)
    if (shown && steps.length === openStep) {
      yield* textChunks(id, shown, noTexts, false)
      shown = noTexts
    }
    for (const [index, step] of steps.entries()) {
      if (index === openStep) {
        const isClosing = index < turn.replies.length || !isOpen(turn)
        if (shown === undefined) yield { type: 'start-step' }
        yield* textChunks(id, shown ?? noTexts, step, isClosing)
        yield* step.sources
        yield* step.files
        shown = isClosing ? undefined : step
        if (isClosing) openStep++
      }
      for (const call of step.calls)
        for (const chunk of chunksOf(call)) {
          const key = `${chunk.type} ${'approvalId' in chunk ? chunk.approvalId : call.toolCallId}`
          if (!sent.has(key)) yield chunk
          sent.add(key)
        }
    }
    const waitingFor = turn.waitingFor?.code ?? null
    if (waitingFor !== cause) yield { type: 'message-metadata', messageMetadata: { waitingFor } }
    cause = waitingFor
    if (isOpen(turn)) return
    const { fault } = turn
    const messageMetadata = metadataOf(turn)
    if (messageMetadata) yield { type: 'message-metadata', messageMetadata }
    if (fault === undefined) yield { type: 'finish', finishReason: turn.isTruncated ? 'length' : 'stop' }
    else if (isTyped && fault.code === 'agent-refused')
      yield { type: 'finish', finishReason: 'content-filter' }
    else
      yield fault.code === 'agent-cancelled'
        ? { type: 'finish' }
        : { type: 'error', errorText: fault.message }
  }
}
