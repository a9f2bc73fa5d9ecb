// Converts the successive states of a turn to the chunks from which `useChat` builds the turn's parts.
import { isOpen, metadataOf, stepsOf } from './chat-parts.ts'
import type {
  Cited,
  Described,
  GeneratedFile,
  JsonObject,
  Source,
  StepPart,
  TextPart,
  ToolPart,
  Turn,
} from './chat-parts.ts'

type CallHead = Described & {
  toolMetadata?: JsonObject
  toolCallId: string
  toolName: string
  title?: string
  dynamic: boolean
  providerExecuted: true
}
export type Chunk =
  | { type: 'start'; messageId: string }
  | { type: 'start-step' | 'finish-step' | 'reset-step' }
  | { type: 'finish'; finishReason?: 'stop' | 'length' | 'content-filter' | 'tool-calls' }
  | ({ type: 'text-start' | 'text-end' | 'reasoning-start' | 'reasoning-end'; id: string } & Described &
      Cited)
  | { type: 'text-delta' | 'reasoning-delta'; id: string; delta: string }
  | Source
  | GeneratedFile
  | ({ type: 'tool-input-start' } & CallHead)
  | { type: 'tool-input-delta'; toolCallId: string; inputTextDelta: string }
  | ({ type: 'tool-input-available'; input: unknown } & CallHead)
  | { type: 'tool-approval-request'; toolCallId: string; approvalId: string; approvalDescriptor?: unknown }
  | { type: 'tool-approval-response'; approvalId: string; approved: boolean }
  | { type: 'tool-output-denied'; toolCallId: string }
  | ({ type: 'tool-output-available'; toolCallId: string; output: unknown; preliminary?: true } & Described)
  | ({ type: 'tool-output-error'; toolCallId: string; errorText: string } & Described)
  | { type: 'message-metadata'; messageMetadata: unknown }
  | { type: 'error'; errorText: string }

const approvalOf = (
  part: ToolPart | undefined,
): { id: string; approved?: boolean; descriptor?: unknown } | undefined =>
  part && 'approval' in part ? part.approval : undefined

const isPreliminary = (part: ToolPart | undefined): boolean => part !== undefined && 'preliminary' in part
const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other)

/** The chunks that lead from `shown` to `part`. `providerExecuted` keeps the page from running the tool or resending. */
function* toolChunks(shown: ToolPart | undefined, part: ToolPart): Generator<Chunk> {
  const { toolCallId, input, title, toolMetadata, callProviderMetadata: providerMetadata } = part
  const described = providerMetadata && { providerMetadata }
  const head: CallHead = {
    toolCallId,
    toolName: part.type === 'dynamic-tool' ? part.toolName : part.type.slice('tool-'.length),
    ...(title && { title }),
    ...(toolMetadata && { toolMetadata }),
    ...described,
    dynamic: part.type === 'dynamic-tool',
    providerExecuted: true,
  }
  if (part.state === 'input-streaming') {
    if (shown === undefined) yield { type: 'tool-input-start', ...head }
    const inputTextDelta = part.rawInput.slice(shown?.state === 'input-streaming' ? shown.rawInput.length : 0)
    if (inputTextDelta) yield { type: 'tool-input-delta', toolCallId, inputTextDelta }
    return
  }
  if (!isSame(shown?.input, input)) yield { type: 'tool-input-available', ...head, input }
  const [before, approval] = [approvalOf(shown), approvalOf(part)]
  if (approval) {
    const { id: approvalId, approved, descriptor } = approval
    const isNew = approvalId !== before?.id
    if (isNew)
      yield {
        type: 'tool-approval-request',
        toolCallId,
        approvalId,
        ...(descriptor !== undefined && { approvalDescriptor: descriptor }),
      }
    if (approved !== undefined && (isNew || approved !== before.approved))
      yield { type: 'tool-approval-response', approvalId, approved }
  }
  if (isPreliminary(shown) ? isSame(shown, part) : part.state === shown?.state) return
  if (part.state === 'output-denied') yield { type: 'tool-output-denied', toolCallId }
  if (part.state === 'output-available')
    yield {
      type: 'tool-output-available',
      toolCallId,
      output: part.output,
      ...described,
      ...(part.preliminary && { preliminary: true }),
    }
  if (part.state === 'output-error')
    yield { type: 'tool-output-error', toolCallId, errorText: part.errorText, ...described }
}

/** A part as the page has it. `hasEnded` says that no more text can be added to it. */
interface Shown {
  readonly part: StepPart
  readonly hasEnded: boolean
}

/** Whether chunks can turn the shown part into the next. A repeated model call, for example, can write another text. */
function continues({ part, hasEnded }: Shown, next: StepPart | undefined): boolean {
  if (part.type !== next?.type) return false
  if ('url' in part)
    return part.type === 'file' ? part.url === (next as GeneratedFile).url : isSame(part, next)
  if ('text' in part) {
    const { text, providerMetadata } = next as TextPart
    if (hasEnded) return text === part.text && isSame(providerMetadata, part.providerMetadata)
    return (
      text.startsWith(part.text) && (providerMetadata !== undefined || part.providerMetadata === undefined)
    )
  }
  const call = next as ToolPart
  if (part.state === 'input-streaming' && call.state === 'input-streaming')
    return call.rawInput.startsWith(part.rawInput)
  // No chunk takes back the intermediate value of a call that was interrupted.
  if (isPreliminary(part) && call.state !== 'output-available' && call.state !== 'output-error') return false
  return approvalOf(part) === undefined || approvalOf(call) !== undefined
}

function* partChunks(id: string, shown: Shown | undefined, { part, hasEnded }: Shown): Generator<Chunk> {
  if ('toolCallId' in part) yield* toolChunks(shown?.part as ToolPart | undefined, part)
  else if ('url' in part) {
    if (shown === undefined) yield part
  } else if (!shown?.hasEnded) {
    const { providerMetadata, citations } = part
    const described = providerMetadata && { providerMetadata }
    if (shown === undefined) yield { type: `${part.type}-start`, id, ...described }
    const delta = part.text.slice((shown?.part as TextPart | undefined)?.text.length)
    if (delta) yield { type: `${part.type}-delta`, id, delta }
    if (hasEnded) yield { type: `${part.type}-end`, id, ...described, ...(citations && { citations }) }
  }
}

/** Returns a function that yields what each new state of a turn adds. */
export function encoder(id: string, isTyped: boolean): (turn: Turn) => Generator<Chunk> {
  /** The last step that the page has. Earlier steps no longer change, because all of their calls have results. */
  let step = -1
  let shown: Shown[] = []
  let cause: string | null = null

  function* stepChunks(turn: Turn, parts: readonly StepPart[] = []): Generator<Chunk> {
    if (!shown.every((one, index) => continues(one, parts[index]))) {
      yield { type: 'reset-step' }
      shown = []
    }
    const isWritten = step < turn.replies.length || !isOpen(turn)
    for (const [index, part] of parts.entries()) {
      const next = { part, hasEnded: isWritten || (part.type === 'reasoning' && index < parts.length - 1) }
      yield* partChunks(`${id}/${step}/${index}`, shown[index], next)
      shown[index] = next
    }
  }

  return function* (turn) {
    const steps = stepsOf(turn, isTyped)
    yield* stepChunks(turn, steps[step])
    while (step + 1 < steps.length) {
      step++
      shown = []
      yield { type: 'start-step' }
      yield* stepChunks(turn, steps[step])
    }
    const waitingFor = turn.waitingFor?.code ?? null
    if (waitingFor !== cause) yield { type: 'message-metadata', messageMetadata: { waitingFor } }
    cause = waitingFor
    if (isOpen(turn)) return
    const { fault } = turn
    const messageMetadata = metadataOf(turn, isTyped)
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
