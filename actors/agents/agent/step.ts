// Performs the next step of a task, which follows from its transcript: a pending tool call, or else a model call.
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault, formatLevels } from 'troupe'
import { chat } from 'troupe/gateway'
import { contextLengthDefault, fitContext, lengthOf } from './context.ts'
import { parseExactly, validatorOf } from './json-schema.ts'
import { denial, requestOf } from './request.ts'
import { unknownEffect } from './toolbox.ts'
import { approvalId, approvalsOf } from './view.ts'
import type { ChatMessage, ChatResult, ToolCall } from 'troupe/gateway'
import type { Validator } from './json-schema.ts'
import type { RequestInput } from './request.ts'
import type { Pause, Step, Wait } from './state.ts'
import type { ToolContext } from './types.ts'

/** The longest pause between an agent's attempts during an outage, unless the provider asks for more. */
const outagePauseMsMax = 15_000

/** Text that arrives within this time shares one journal record. */
const textBatchMs = 50

export type Progress = Wait | { readonly offset: number; readonly text: string }

interface StepInput extends RequestInput {
  /** Resolves when the progress is stored. */
  report(progress: Progress): Promise<void>
  /** Adds the cost of a cancelled model call. */
  readonly charge: (costUsd: number) => void
}

export async function performStep(input: StepInput, context: ToolContext): Promise<Step | Pause> {
  const { spec, run } = input
  const { stepsMax = 10 } = spec
  if (run.steps >= stepsMax)
    throw new Fault('agent-steps-exceeded', `The agent has no answer after ${stepsMax} model calls`, {
      hint: 'Simplify the task, use a stronger model, or raise stepsMax.',
    })
  const last = run.transcript.findLastIndex(({ role }) => role === 'assistant')
  const call = run.transcript[last]?.tool_calls?.[run.transcript.length - last - 1]
  return throughOutage(input, context.signal, (attempt) =>
    call ? callTool(attempt, context, call) : callModel(attempt, context),
  )
}

async function callTool(input: StepInput, context: ToolContext, call: ToolCall): Promise<Step | Pause> {
  const { task, run, toolbox } = input
  const first = approvalId(task.id, run.transcript.length)
  const approvals = approvalsOf(first, run.approvals)
  const decision = approvals.at(-1)?.decision
  const resultOf = (content: string): Step => ({
    message: { role: 'tool', tool_call_id: call.id, content },
    costUsd: 0,
  })
  if (decision?.isApproved === false)
    return resultOf(
      approvals.length > 1
        ? `Error: a person chose not to repeat this interrupted call. ${unknownEffect}`
        : denial,
    )
  const output = await toolbox.call(call, context, {
    isApproved: decision !== undefined,
    hasBegun: run.hasBegun === true,
    begin: () => input.report({ hasBegun: true, spentUsd: run.spentUsd }),
  })
  if (typeof output === 'object')
    return { ...resultOf(output.text), ...(output.files.length > 0 && { files: output.files }) }
  // After a rollback, 0.2.0 would act on the first approval whatever the second one says.
  if (output === 'uncertain' && context.self.node.formatLevel < formatLevels.agentRepeatedApprovals)
    return resultOf(`Error: the call was interrupted. ${unknownEffect}`)
  const { name: tool, arguments: json } = call.function
  const [id, problem] =
    output === 'uncertain'
      ? [`${first}.${approvals.length}`, 'may have taken effect, and runs again only if approved again']
      : [first, 'is waiting for approval']
  return {
    approval: { id, tool, arguments: json },
    cause: {
      code: 'approval-required',
      message: `The call of "${tool}" ${problem}`,
      hint: `Send the agent "decide" with the id "${id}".`,
    },
  }
}

/** Halves the context for as long as it is too long for the model, or for the turn's spend limit. */
async function callModel(input: StepInput, context: ToolContext): Promise<Step> {
  const { spec, task, run } = input
  const { spendUsdMax = 1, stepsMax = 10, contextLengthMax = contextLengthDefault } = spec
  const validator = task.schema && (await validatorOf(task.schema, 'the answer'))
  let offset = 0
  const onText = async (text: string) => {
    await Promise.all([input.report({ offset, text }), sleep(textBatchMs)])
    offset += text.length
  }
  for (let lengthMax = contextLengthMax; ;) {
    const fitted = await fitContext(input, lengthMax, context)
    try {
      const result = await chat(
        context.self,
        await requestOf({ ...input, ...fitted }, run.steps === stepsMax - 1),
        {
          signal: context.signal,
          costUsdMax: Math.min(spendUsdMax, task.spendUsdMax ?? Infinity) - run.spentUsd,
          skipsCache: true,
          mode: 'native',
          user: task.caller,
          onCancelled: input.charge,
          ...(task.isTurn && { onText }),
        },
      )
      const { digest } = fitted
      return { ...(await stepOf(result, validator)), ...(digest && digest !== input.digest && { digest }) }
    } catch (error) {
      if (!Fault.is(error) || error.details?.['costUsd']) throw error
      lengthMax = Math.min(lengthMax, lengthOf(fitted)) / 2
      // A turn that has spent most of its limit must not cost the conversation its memory.
      const isTooDear = error.code === 'model-spend-exceeded' && run.spentUsd < spendUsdMax / 2
      if (!(isTooDear || error.details?.['isOverlong']) || lengthMax < 500) throw error
    }
  }
}

/** Repeats an attempt until it has a result, and pauses if only an operator can help. */
async function throughOutage(
  input: StepInput,
  signal: AbortSignal,
  perform: (input: StepInput) => Promise<Step | Pause>,
): Promise<Step | Pause> {
  const { spec, run } = input
  const { outageMsMax = Infinity } = spec
  let { spentUsd } = run
  let reported = run.waitingFor?.message
  const report = (progress: Progress) => {
    reported = undefined
    return input.report(progress)
  }
  for (let attempt = 1, waitedMs = 0; ; attempt++) {
    try {
      return await perform({ ...input, report, run: { ...run, spentUsd } })
    } catch (error) {
      if (!Fault.is(error) || signal.aborted || error.code === 'mcp-unavailable') throw error
      const { code, message, hint, details = {} } = error
      // An attempt that broke off or timed out is billed.
      const costUsd = details['costUsd'] as number | undefined
      const isTransient =
        /-(unavailable|limited|full|interrupted)$|^actor-/.test(code) ||
        (code === 'provider-failed' && details['hasStreamed'] === true)
      const needsOperator = Boolean(details['needsOperator'])
      spentUsd += costUsd ?? 0
      if (costUsd !== undefined || (isTransient && !needsOperator && message !== reported))
        await input.report({ cause: { code, message, hint }, spentUsd, hasBegun: run.hasBegun === true })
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
