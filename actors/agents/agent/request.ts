// Writes the model request for a task's next step.
import { bytesOf } from './input.ts'
import { oncePerTurn } from './state.ts'
import { unknownEffect } from './toolbox.ts'
import { approvalId } from './view.ts'
import { isRecord, tryParseJson } from '../../shared/values.ts'
import type { ChatMessage, ChatPart, ChatRequest, ToolCall } from 'troupe/gateway'
import type { Digest, Entry } from './state.ts'
import type { Toolbox } from './toolbox.ts'
import type { AgentFile, AgentNote, AgentRun, AgentSpec, AgentStepSettings, Sampling } from './types.ts'

export interface RequestInput extends Entry {
  readonly spec: AgentSpec
  readonly memory: readonly AgentNote[]
  readonly digest: Digest | undefined
  /** The finished turns after the digest. */
  readonly earlier: readonly Entry[]
  readonly toolbox: Toolbox
}

const samplingFields: Record<keyof Sampling, string> = {
  temperature: 'temperature',
  topP: 'top_p',
  seed: 'seed',
  stop: 'stop',
  presencePenalty: 'presence_penalty',
  frequencyPenalty: 'frequency_penalty',
  reasoningEffort: 'reasoning_effort',
}

export const denial = 'Error: a person denied this call, so it did not run.'

/** A denial that 0.2.0 stored ends with the approver's note, which the model must not read. */
export const withoutNote = (result: string): string => (result.startsWith(denial) ? denial : result)

const leftOut = '(Left out, because the request that held it was refused.)'

const acceptedMessagesOf = oncePerTurn((turn) => messagesOf(turn, false).map(sendable))

/**
 * The messages of finished turns. The input that a refused request added since the model's last reply is replaced,
 * because it would make every later request fail as well.
 */
export function historyOf(turns: readonly Entry[], count: number = turns.length): ChatMessage[] {
  const messages: ChatMessage[][] = []
  let isRefused = false
  for (const turn of turns.toReversed()) {
    const { fault, steps } = turn.run
    isRefused ||=
      fault?.code === 'model-request-rejected' || (fault?.code === 'model-spend-exceeded' && steps === 0)
    messages.push(isRefused ? messagesOf(turn, true).map(sendable) : acceptedMessagesOf(turn))
    if (steps > 0) isRefused = false
  }
  return messages.toReversed().slice(0, count).flat()
}

/** Providers refuse a call without a result, which a failed or cancelled turn can leave behind. */
function messagesOf(
  { task, run: { transcript, fault, approvals, files, draft } }: Entry,
  isRefused: boolean,
): ChatMessage[] {
  const last = transcript.findLastIndex(({ role }) => role === 'assistant')
  const open = transcript[last]?.tool_calls?.slice(transcript.length - last - 1) ?? []
  const approval = approvals?.find(({ id }) => id === approvalId(task.id, transcript.length))
  const mayHaveRun = fault?.code !== 'agent-steps-exceeded' && (!approval || approval.decision?.isApproved)
  return [
    ...abandonedMessages(task),
    { role: 'user', content: isRefused && last < 0 ? leftOut : contentOf(task.prompt, task.files) },
    ...withFiles(
      transcript.map((message, index) =>
        isRefused && index > last ? { ...message, content: leftOut } : message,
      ),
      fault ? {} : files,
    ).filter((message) => message.role === 'tool' || (message.tool_calls ?? message.content)),
    ...open.map(({ id }, index): ChatMessage => {
      const effect = index === 0 && mayHaveRun ? unknownEffect : 'It did not run.'
      return {
        role: 'tool',
        tool_call_id: id,
        content: `Error: the turn was stopped, and this call has no result. ${effect}`,
      }
    }),
    ...(draft ? [{ role: 'assistant' as const, content: draft }] : []),
  ]
}

function contentOf(text: string, files: readonly AgentFile[] = []): string | ChatPart[] {
  if (files.length === 0) return text
  const parts = files.map(({ filename = 'file', url }): ChatPart => {
    if (url.startsWith('data:text/'))
      return { type: 'text', text: `${filename}:\n${new TextDecoder().decode(bytesOf(url))}` }
    return url.startsWith('data:application/pdf')
      ? { type: 'file', file: { filename, file_data: url } }
      : { type: 'image_url', image_url: { url } }
  })
  return text ? [{ type: 'text', text }, ...parts] : parts
}

/** A tool message holds only text, so attachments follow the last result of a reply. */
function withFiles(transcript: readonly ChatMessage[], files: AgentRun['files'] = {}): ChatMessage[] {
  const pending: AgentFile[] = []
  return transcript.flatMap((stored, index): ChatMessage[] => {
    const message =
      stored.role === 'tool' ? { ...stored, content: withoutNote(stored.content as string) } : stored
    pending.push(...(files[index] ?? []))
    if (pending.length === 0 || transcript[index + 1]?.role === 'tool') return [message]
    return [
      message,
      { role: 'user', content: contentOf('Attachments of the tool results:', pending.splice(0)) },
    ]
  })
}

/** Not a system message, because it quotes users and tools. */
function digestMessages({ summary, calls, counts }: Digest): ChatMessage[] {
  const made = [
    ...counts.map(([tool, count]) => `${tool}: ${count} earlier calls`),
    ...calls.map(({ tool, text }) => `${tool} ${text}`),
  ]
  return [
    { role: 'user', content: `The start of this conversation, shortened:\n${summary}` },
    { role: 'assistant', content: `Tool calls that I have already made:\n${made.join('\n') || 'none'}` },
  ]
}

function abandonedMessages({ abandonedCalls = [] }: Entry['task']): ChatMessage[] {
  if (abandonedCalls.length === 0) return []
  const made = abandonedCalls.map(({ tool, text }) => `${tool} ${text}`).join('\n')
  return [
    { role: 'user', content: 'I removed some messages here. Their tool calls were not undone.' },
    { role: 'assistant', content: `Tool calls that I have already made:\n${made}` },
  ]
}

/** Servers that parse the arguments of earlier calls refuse the whole request if one is not a JSON object. */
function withValidArguments(call: ToolCall): ToolCall {
  const { name, arguments: json } = call.function
  if (isRecord(tryParseJson(json))) return call
  return { ...call, function: { name, arguments: JSON.stringify(json ? { invalid_arguments: json } : {}) } }
}

const sendable = (message: ChatMessage): ChatMessage =>
  message.tool_calls ? { ...message, tool_calls: message.tool_calls.map(withValidArguments) } : message

export async function requestOf(
  { spec, task, run, memory, digest, earlier, toolbox }: RequestInput,
  mustAnswer: boolean,
  { model, instructions = spec.instructions, activeTools }: AgentStepSettings = {},
): Promise<ChatRequest> {
  const text = [...memory.map((note) => `From ${note.from}:\n${note.text}`), task.prompt].join('\n\n')
  const content = contentOf(text, task.image ? [{ url: task.image }] : task.files)
  const request: ChatRequest = {
    model: model ?? task.model ?? spec.model ?? '',
    max_tokens: task.outputTokensMax ?? spec.outputTokensMax ?? 2_048,
    messages: [
      {
        role: 'system',
        content: task.preamble ? `${task.preamble}\n\n${instructions}` : instructions,
      },
      ...(digest ? digestMessages(digest) : []),
      ...historyOf(earlier),
      ...abandonedMessages(task),
      { role: 'user', content },
      ...withFiles(run.transcript, run.files).map(sendable),
    ],
  }
  for (const [option, field] of Object.entries(samplingFields) as [keyof Sampling, string][]) {
    const value = task[option] ?? spec[option]
    if (value !== undefined) request[field] = value
  }
  if (spec.showsReasoning && (request['reasoning_effort'] ?? 'none') !== 'none')
    request['reasoning_summary'] = 'auto'
  // Local servers constrain the output to a schema or to tool calls, but not to both.
  if (task.schema)
    return {
      ...request,
      response_format: { type: 'json_schema', json_schema: { name: 'answer', schema: task.schema } },
    }
  const tools = Array.from(await toolbox.tools(), ([name, { tool, validator }]) => ({
    type: 'function' as const,
    function: { name, description: tool.description, parameters: validator.jsonSchema },
  })).filter((tool) => activeTools?.includes(tool.function.name) ?? true)
  return tools.length === 0 ? request : { ...request, tools, tool_choice: mustAnswer ? 'none' : 'auto' }
}
