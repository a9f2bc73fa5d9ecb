// Performs the next step of a task, which follows from its transcript: a pending tool call, or else a model call.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { chat } from 'troupe/gateway'
import { parseExactly, validatorOf } from './json-schema.ts'
import { requestOf } from './request.ts'
import { approvalId } from './view.ts'
import type { ChatMessage, ChatRequest, ChatResult, ToolCall } from 'troupe/gateway'
import type { Validator } from './json-schema.ts'
import type { RequestInput } from './request.ts'
import type { Pause, Step, Wait } from './state.ts'
import type { ToolContext } from './types.ts'

/** The longest pause between an agent's model calls during an outage, unless the provider asks for more. */
const outagePauseMsMax = 15_000

/** Text that arrives within this time shares one journal record. */
const textBatchMs = 50

export type Progress = Wait | { readonly offset: number; readonly text: string }

interface StepInput extends RequestInput {
  /** Resolves when the progress is stored. */
  report(progress: Progress): Promise<void>
}

export async function performStep(input: StepInput, context: ToolContext): Promise<Step | Pause> {
  const { spec, task, run } = input
  const { stepsMax = 10 } = spec
  if (run.steps >= stepsMax)
    throw new Fault('agent-steps-exceeded', `The agent has no answer after ${stepsMax} model calls`, {
      hint: 'Simplify the task, use a stronger model, or raise stepsMax.',
    })
  const last = run.transcript.findLastIndex(({ role }) => role === 'assistant')
  const call = run.transcript[last]?.tool_calls?.[run.transcript.length - last - 1]
  if (call) return callTool(input, call, context)

  const validator = task.schema && (await validatorOf(task.schema, 'the answer'))
  const result = await callModel(input, await requestOf(input, run.steps === stepsMax - 1), context)
  return 'cause' in result ? result : stepOf(result, validator)
}

async function callTool(
  { task, run, toolbox }: StepInput,
  call: ToolCall,
  context: ToolContext,
): Promise<Step | Pause> {
  const id = approvalId(task.id, run.transcript.length)
  const decision = run.approvals?.find((approval) => approval.id === id)?.decision
  const content =
    decision?.isApproved === false
      ? `Error: a person denied this call, so it did not run. ${decision.reason}`.trim()
      : await toolbox.call(call, context, decision !== undefined)
  if (content !== undefined) return { message: { role: 'tool', tool_call_id: call.id, content }, costUsd: 0 }
  const { name: tool, arguments: json } = call.function
  return {
    approval: { id, tool, arguments: json },
    cause: {
      code: 'approval-required',
      message: `The call of "${tool}" is waiting for approval`,
      hint: `Send the agent "decide" with the id "${id}".`,
    },
  }
}

/** Waits through an outage, and pauses if only an operator can help. After a restart the step starts again. */
async function callModel(
  input: StepInput,
  request: ChatRequest,
  { self, signal }: ToolContext,
): Promise<ChatResult | Pause> {
  const { spec, task, run } = input
  const { spendUsdMax = 1, outageMsMax = Infinity } = spec
  let { spentUsd } = run
  let reported = run.waitingFor?.message
  for (let attempt = 1, waitedMs = 0; ; attempt++) {
    let offset = 0
    const onText = async (text: string) => {
      reported = undefined
      await Promise.all([input.report({ offset, text }), sleep(textBatchMs)])
      offset += text.length
    }
    try {
      const costUsdMax = Math.min(spendUsdMax, task.spendUsdMax ?? Infinity) - spentUsd
      return await chat(self, request, {
        signal,
        costUsdMax,
        skipsCache: true,
        ...(task.isTurn && { onText }),
      })
    } catch (error) {
      if (!Fault.is(error)) throw error
      const { code, message, hint, details = {} } = error
      // An attempt that broke off or timed out is billed.
      const costUsd = details['costUsd'] as number | undefined
      const isTransient =
        /-(unavailable|limited|full|interrupted)$|^actor-/.test(code) ||
        (code === 'provider-failed' && details['hasStreamed'] === true)
      const needsOperator = Boolean(details['needsOperator'])
      spentUsd += costUsd ?? 0
      if (costUsd !== undefined || (isTransient && !needsOperator && message !== reported))
        await input.report({ cause: { code, message, hint }, spentUsd })
      if (needsOperator) {
        const fix = 'Correct the provider\'s key or balance, then send the agent "retry".'
        return { cause: { code: 'provider-account-refused', message, hint: fix } }
      }
      reported = message
      if (!isTransient || waitedMs >= outageMsMax) throw error
      const pauseMs = Math.max(
        Math.min(1_000 * attempt, outagePauseMsMax),
        Number(details['retryAfterMs'] ?? 0),
      )
      await sleep(Math.min(pauseMs, outageMsMax - waitedMs), undefined, { signal })
      waitedMs += pauseMs
    }
  }
}

async function stepOf(
  { message: reply, costUsd, finishReason }: ChatResult,
  validator?: Validator,
): Promise<Step> {
  const {
    content,
    refusal,
    tool_calls: calls,
    reasoning_content,
    reasoning_details,
    thinking_blocks,
    extra_content,
  } = reply
  const isTruncated = finishReason === 'length'
  const message: ChatMessage = { role: 'assistant', content: content ?? '' }
  const step = { message, costUsd, isTruncated }
  if (refusal || finishReason === 'content_filter') {
    const problem = `The model refused to answer: ${refusal ?? "the provider's content filter stopped it"}`
    return { ...step, fault: { code: 'agent-refused', message: problem, hint: 'Change the prompt.' } }
  }
  if (calls?.length) {
    message.tool_calls = calls.map(({ id, function: call, extra_content: state }) => ({
      id,
      type: 'function',
      function: call,
      ...(state !== undefined && { extra_content: state }),
    }))
    const state = Object.entries({ reasoning_content, reasoning_details, thinking_blocks, extra_content })
    Object.assign(
      message,
      Object.fromEntries(state.filter(([, value]) => value !== undefined && value !== null)),
    )
    if (!isTruncated) return step
    // Cut-off arguments can still be valid, for example when a provider closes the JSON itself.
    const error =
      'Error: the reply reached the output limit, so this call did not run. Make fewer or shorter calls.'
    return { ...step, results: calls.map(({ id }) => ({ role: 'tool', tool_call_id: id, content: error })) }
  }
  if (validator === undefined) return step
  try {
    if (isTruncated) throw new Error('it was cut off at the output limit')
    await validator.validate(parseExactly(typeof content === 'string' ? content : ''))
    return step
  } catch (error) {
    const problem = `The answer does not match its schema: ${(error as Error).message}`
    const hint = 'Use a model with structured output, or raise outputTokensMax.'
    return { ...step, fault: { code: 'agent-result-invalid', message: problem, hint } }
  }
}
