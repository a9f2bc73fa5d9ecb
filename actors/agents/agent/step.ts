// Performs the next step of a task, which follows from its transcript: a pending tool call, or else a model call.
import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { chat } from 'troupe/gateway'
import { childOf, runChild } from './child.ts'
import { contextLengthDefault, fitContext, lengthOf } from './context.ts'
import { parseExactly, validatorOf } from './json-schema.ts'
import { PreliminaryWriter } from './preliminary.ts'
import { denial, requestOf } from './request.ts'
import { pendingCall } from './state.ts'
import { ToolOutput } from './tool-output.ts'
import { unknownEffect } from './toolbox.ts'
import { storeOutputs } from './uploads.ts'
import { approvalId, approvalsOf } from './view.ts'
import { callingTask } from './run-agent.ts'
import type { ChatMessage, ChatResult, ToolCall } from 'troupe/gateway'
import type { Validator } from './json-schema.ts'
import type { RequestInput } from './request.ts'
import type { DraftChanges, Pause, Step, Wait } from './state.ts'
import type { AgentFilePart, ToolContext } from './types.ts'
import type { UploadCache } from './upload-cache.ts'

/** The longest pause between an agent's attempts during an outage, unless the provider asks for more. */
const outagePauseMsMax = 15_000

/** Text that arrives within this time shares one journal record. */
const textBatchMs = 50

export type Progress =
  | Wait
  | { readonly offset: number; readonly text: string }
  | DraftChanges
  | { readonly file: AgentFilePart }

interface StepInput extends RequestInput {
  readonly unknownCalls?: Readonly<Record<string, string>> | undefined
  readonly address: { agent: string; key: string }
  readonly uploads: UploadCache
  logBug(tool: string, error: unknown): void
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
  const call = pendingCall(run)
  const step = await throughOutage(input, context.signal, (attempt) =>
    call ? callTool(attempt, context, call) : callModel(attempt, context),
  )
  if ('cause' in step) return step
  const storesFiles = input.task.isTurn
  return storeOutputs(
    context.idempotencyKey,
    step,
    storesFiles ? (file) => input.report({ file }) : undefined,
  )
}

function withSortedFields(_: string, value: unknown): unknown {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
    : value
}

/** Equal for two calls of one tool with the same input, in whatever order its fields are written. */
function callSignature({ function: { name, arguments: json } }: ToolCall): string {
  let input = json
  try {
    input = JSON.stringify(JSON.parse(json), withSortedFields)
  } catch {
    // The call itself reports invalid arguments.
  }
  return hash('sha256', `${name} ${input}`, 'base64url')
}

async function callTool(input: StepInput, context: ToolContext, call: ToolCall): Promise<Step | Pause> {
  const { task, run, toolbox } = input
  const first = approvalId(task.id, run.transcript.length)
  const approvals = approvalsOf(first, run.approvals)
  const { name: tool, arguments: json } = call.function
  const child = childOf(input.spec, tool, context.self, context.idempotencyKey)
  // The approvals of a child's call are about the child's own tools.
  const decision = child ? undefined : approvals.at(-1)?.decision
  const resultOf = ({ text, files, details }: ToolOutput, costUsd = 0): Step => ({
    message: { role: 'tool', tool_call_id: call.id, content: text },
    costUsd,
    details,
    ...(files.length > 0 && { files }),
  })
  const { activeTools } =
    run.details?.[run.transcript.findLastIndex(({ role }) => role === 'assistant')] ?? {}
  if (activeTools?.includes(tool) === false)
    return resultOf(ToolOutput.error(`the tool "${tool}" is not permitted; use: ${activeTools.join(', ')}`))
  if (decision?.isApproved === false)
    return resultOf(
      approvals.length > 1
        ? ToolOutput.error(`a person chose not to repeat this interrupted call. ${unknownEffect}`)
        : new ToolOutput(denial, [], 'denied'),
    )
  const parent = { ...input.address, id: task.id, caller: task.caller, mayOutlast: true }
  const showsValues = task.isTurn
  const signature = callSignature(call)
  // If the model repeats a call whose outcome is unknown, the tool can recognize it.
  const idempotencyKey = input.unknownCalls?.[signature] ?? context.idempotencyKey
  using values = new PreliminaryWriter((preliminary) => input.report({ changes: [], preliminary }))
  const output = await callingTask.run(parent, () =>
    toolbox.call(
      call,
      { ...context, idempotencyKey },
      {
        isChild: child !== undefined,
        isApproved: decision !== undefined,
        hasBegun: run.hasBegun === true,
        onBug: (error) => input.logBug(tool, error),
        ...(showsValues && { onValue: (value: unknown) => values.add(value) }),
        begin: () => input.report({ hasBegun: true, spentUsd: run.spentUsd }),
      },
    ),
  )
  if (typeof output === 'object') {
    const isUnknown = output.details.outcome === 'error' && output.text.endsWith(unknownEffect)
    if (isUnknown) return { ...resultOf(output), unknownCall: { signature, idempotencyKey } }
    if (idempotencyKey !== context.idempotencyKey) return { ...resultOf(output), unknownCall: { signature } }
    if (child === undefined || output.details.outcome === 'error') return resultOf(output)
    const result = await runChild(child, (JSON.parse(json) as { prompt: string }).prompt, input, context)
    return 'cause' in result ? result : resultOf(result.output, result.costUsd)
  }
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

/** The options with which a model call stores its draft. */
function draftOptions(input: StepInput) {
  let hasOldDraft = (input.run.draft ?? input.run.draftParts) !== undefined
  let offset = 0
  const report = async (progress: Progress) => {
    if (hasOldDraft) await input.report({ changes: [], isRestart: true })
    hasOldDraft = false
    await input.report(progress)
  }
  return {
    keepsReasoning: input.spec.showsReasoning,
    onParts: (changes: DraftChanges['changes']) => report({ changes }),
    async onText(text: string) {
      await Promise.all([report({ offset, text }), sleep(textBatchMs)])
      offset += text.length
    },
  }
}

/** Halves the context for as long as it is too long for the model, or for the turn's spend limit. */
async function callModel(input: StepInput, context: ToolContext): Promise<Step> {
  const { spec, task, run } = input
  const { spendUsdMax = 1, stepsMax = 10, contextLengthMax = contextLengthDefault } = spec
  const validator = task.schema && (await validatorOf(task.schema, 'the answer'))
  const settings = await spec.prepareStep?.({ stepNumber: run.steps, body: task.body }, context)
  for (let lengthMax = contextLengthMax; ;) {
    const fitted = await fitContext(input, lengthMax, context)
    const turns = await input.uploads.resolve([...fitted.earlier, { task, run }], context)
    const loaded = { ...input, ...fitted, ...turns.at(-1), earlier: turns.slice(0, -1) }
    try {
      const result = await chat(context.self, await requestOf(loaded, run.steps === stepsMax - 1, settings), {
        signal: context.signal,
        costUsdMax: Math.min(spendUsdMax, task.spendUsdMax ?? Infinity) - run.spentUsd,
        skipsCache: true,
        mode: 'native',
        user: task.caller,
        onCancelled: input.charge,
        ...(task.isTurn && draftOptions(input)),
      })
      const { digest } = fitted
      const { parts, message } = result
      const calls = task.isTurn ? (message.tool_calls ?? []) : []
      const inputs = await Array.fromAsync(calls, (call) => input.toolbox.shownInput(call))
      const omitsAnswer = task.isTurn && calls.length === 0
      const details = {
        ...(parts && { parts }),
        ...(settings?.activeTools && { activeTools: [...settings.activeTools] }),
      }
      return {
        ...(await stepOf(result, validator)),
        ...(omitsAnswer && { omitsAnswer }),
        ...(inputs.some(Boolean) && { inputs }),
        ...(Object.keys(details).length > 0 && { details }),
        ...(digest && digest !== input.digest && { digest }),
      }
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
