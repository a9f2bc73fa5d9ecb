// Performs the next step of a task, which follows from its transcript: a pending tool call, or else a model call.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { chat } from 'troupe/gateway'
import type { ChatMessage, ChatRequest, ToolCall } from 'troupe/gateway'
import type { Step } from './state.ts'
import type { Toolbox } from './toolbox.ts'
import type { AgentNote, AgentRun, AgentSpec, AgentTask, ToolContext } from './types.ts'

/** Tool calls that an agent runs from one model response. */
const toolCallsMax = 8
/** Attempts of an agent's model call while no provider is available. */
const modelAttemptsMax = 4

interface StepInput {
  readonly spec: AgentSpec
  readonly task: AgentTask
  readonly run: AgentRun
  readonly memory: readonly AgentNote[]
  readonly toolbox: Toolbox
}

export async function performStep(input: StepInput, context: ToolContext): Promise<Step> {
  const { spec, task, run, toolbox } = input
  const { stepsMax = 10, spendUsdMax = 1 } = spec
  if (run.steps >= stepsMax)
    throw new Fault('agent-steps-exceeded', `The agent has no answer after ${stepsMax} model calls`, {
      hint: 'Simplify the task, use a stronger model, or raise stepsMax.',
    })
  const last = run.transcript.findLastIndex(({ role }) => role === 'assistant')
  const call = run.transcript[last]?.tool_calls?.[run.transcript.length - last - 1]
  if (call)
    return {
      message: { role: 'tool', tool_call_id: call.id, content: await toolbox.call(call, context) },
      costUsd: 0,
    }

  const request = await requestOf(input, run.steps === stepsMax - 1)
  const costUsdMax = Math.min(spendUsdMax, task.spendUsdMax ?? Infinity) - run.spentUsd
  const { self, signal } = context
  for (let attempt = 1; ; attempt++) {
    try {
      const { message, costUsd, finishReason } = await chat(self, request, {
        signal,
        costUsdMax,
        skipsCache: true,
      })
      const calls = message.tool_calls
        ?.slice(0, toolCallsMax)
        .map((item): ToolCall => ({ id: item.id, type: 'function', function: item.function }))
      return {
        message: {
          role: 'assistant',
          content: message.content ?? '',
          ...(calls?.length ? { tool_calls: calls } : {}),
        },
        costUsd,
        isTruncated: finishReason === 'length',
      }
    } catch (error) {
      if (
        attempt === modelAttemptsMax ||
        !Fault.is(error) ||
        !/-(unavailable|limited|full)$|^actor-/.test(error.code)
      )
        throw error
      await sleep(Math.max(1_000 * attempt, Number(error.details?.['retryAfterMs'] ?? 0)), undefined, {
        signal,
      })
    }
  }
}

async function requestOf(
  { spec, task, run, memory, toolbox }: StepInput,
  mustAnswer: boolean,
): Promise<ChatRequest> {
  const text = [...memory.map((note) => `From ${note.from}:\n${note.text}`), task.prompt].join('\n\n')
  const content: ChatMessage['content'] = task.image
    ? [
        { type: 'text', text },
        { type: 'image_url', image_url: { url: task.image } },
      ]
    : text
  const request: ChatRequest = {
    model: task.model ?? spec.model ?? '',
    max_tokens: task.outputTokensMax ?? spec.outputTokensMax ?? 2_048,
    messages: [{ role: 'system', content: spec.instructions }, { role: 'user', content }, ...run.transcript],
  }
  // Local servers constrain the output to a schema or to tool calls, but not to both.
  if (task.schema)
    return {
      ...request,
      response_format: { type: 'json_schema', json_schema: { name: 'answer', schema: task.schema } },
    }
  const tools = Array.from(
    await toolbox.tools(),
    ([name, { description, parameters = { type: 'object', properties: {} } }]) => ({
      type: 'function' as const,
      function: { name, description, parameters },
    }),
  )
  return tools.length === 0 ? request : { ...request, tools, tool_choice: mustAnswer ? 'none' : 'auto' }
}
