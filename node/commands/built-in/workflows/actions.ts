// workflow show, and the commands that act on one run or on all that match a filter.
import { defineCommand } from '../../framework/define.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import {
  countRuns,
  filterParameters,
  keysWithPrefix,
  matchingKeys,
  whereOf,
  workflowTypes,
} from './run-filter.ts'
import { count, flag, json, option, optional, path, text } from '../../framework/parameters.ts'
import { fromExactJson } from '../../../../transports/codec/exact-json.ts'
import { lookupRef } from '../../../../runtime/messaging/ref.ts'
import { plain } from '../../../platform/json/plain.ts'
import { randomId } from '../../../../runtime/messaging/outgoing-call.ts'
import { readStored } from '../../framework/dispatch/stored-entity.ts'
import { runDetails, runFields } from '../../../features/workflows/operator/summary.ts'
import { idempotencyKeyOf } from '../../../features/workflows/steps/step-request.ts'
import { mayRepeatUncertain } from '../../../features/workflows/operator/stuck-run.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import { workflowEnded, workflowUnknown } from '../../../features/workflows/faults.ts'
import { Unindexed } from '../entities/unindexed.ts'
import { isActive } from '../../../features/workflows/history/history.ts'
import { phaseOf } from '../../../features/workflows/history/phase.ts'
import type { WithUnindexed } from '../entities/unindexed.ts'
import type { History, StepRecord } from '../../../features/workflows/history/history.ts'
import type { Command } from '../../framework/define.ts'
import type { CommandNode, MainContext } from '../../framework/context.ts'
import type { Parameters } from '../../framework/parameters.ts'
import type { RunDetails, WorkflowStatus } from '../../../features/workflows/types.ts'
import type { RunFilter } from './run-filter.ts'
import type { StepEffect } from '../../../features/workflows/history/phase.ts'

const runsAtOnce = 32
const failuresListed = 20
const askOptions = { timeoutMs: 30_000 }

interface Selection extends RunFilter {
  readonly run: string | undefined
  readonly dryRun: boolean
  readonly atMost: number | undefined
}

export interface Acted extends WithUnindexed {
  readonly action: string
  readonly isDryRun: boolean
  readonly matched: number
  /** Afterwards, if one run was named. */
  readonly status?: WorkflowStatus['status'] | undefined
  /** Why that run is paused or has failed. */
  readonly fault?: Pick<FaultRecord, 'code' | 'message' | 'hint'>
  /** How many of the selected runs have each status afterwards. */
  readonly statuses?: Readonly<Record<string, number>>
}

/** A step whose outcome an operator must supply. */
export interface Decision {
  readonly step: string
  /** What the step has passed to its provider, if it uses `idempotencyKey`. */
  readonly idempotencyKey: string
  /** `undo`: its compensation fails. `changed`: the code now sends another payload. The others are a `StepEffect`. */
  readonly kind: 'unrecorded' | 'undo' | 'changed' | StepEffect
  /** Whether the run can be ended as it is. */
  readonly mayEnd: boolean
  readonly mayRetry: boolean
}

type ResumeInput = Record<'result' | 'correctedResult', unknown> &
  Record<'forget' | 'end' | 'undone' | 'accept', boolean> & { endStep: string | undefined }

export interface ShownRun extends RunDetails {
  readonly path: string
  readonly decision?: Decision
  /** It was cancelled, so it will not be continued by `retry`. */
  readonly isCancelled?: boolean
}

export const workflowShow: Command<{ readonly run: string }, ShownRun> = defineCommand({
  name: 'workflow show',
  summary: "Show a run's input, steps, attempts, results and errors.",
  details: 'Long values are shortened. The message "details" returns them whole.',
  role: 'view',
  parameters: { run: path('path of the run') },
  examples: ['workflow show order/o17'],
  view: async () => (await import('./run.view.ts')).workflowShow,
  async run({ run }, { node }) {
    const details = await detailsOf(node, run)
    const signals = details.signals.map((signal) => ({ ...signal, payload: plain(signal.payload) }))
    const steps = details.steps.map((step) => ({
      ...step,
      result: plain(step.result),
      ...('correctedResult' in step && { correctedResult: plain(step.correctedResult) }),
    }))
    return {
      path: run,
      ...details,
      input: plain(details.input),
      result: plain(details.result),
      signals,
      steps,
    }
  },
})

const reason = { reason: option(text("kept in the run's fault")) }

export const workflowActions: readonly Command[] = [
  action('retry', 'Run the failed or failing step of runs again now.', {}, () => undefined),
  action<{ reason: string | undefined }>(
    'pause',
    'Let runs start no more steps.',
    reason,
    (input) => input.reason,
  ),
  action<ResumeInput>(
    'resume',
    'Continue paused runs, or decide what becomes of them.',
    {
      result: option(json('completes the step that paused the run with this result')),
      forget: flag('continues as if that step had never run, so a failed run undoes its other steps'),
      end: flag('ends the run as it is, and undoes nothing more'),
      correctedResult: option(
        json('tries the failing compensation again, with this as the result of its step'),
      ),
      undone: flag('records that the step of the failing compensation was undone by hand'),
      accept: flag('goes on although the code now sends other payloads in recorded asks'),
      endStep: option(text('fails the running attempt of this step, with an unknown outcome')),
    },
    ({ result, correctedResult, forget, end, undone, accept, endStep }) => {
      const values = { result: valueOf(result), correctedResult: valueOf(correctedResult), endStep }
      const given = [
        ...Object.entries(values).filter(([, value]) => value !== undefined),
        ...Object.entries({ forget, end, undone, accept }).filter(([, isSet]) => isSet),
      ]
      if (given.length < 2) return given.length === 0 ? undefined : Object.fromEntries(given)
      throw new Fault('argument-invalid', 'Cannot resume runs with more than one decision', {
        hint: 'Give one of the options.',
      })
    },
  ),
  action<{ reason: string | undefined }>(
    'cancel',
    'Stop runs and compensate their steps. A failed run can then no longer be retried.',
    reason,
    (input) => input.reason,
  ),
  action<{ name: string | undefined; payload: unknown; id: string | undefined }>(
    'signal',
    'Send a signal to runs.',
    {
      name: option(text('name of the signal; required')),
      payload: option(json('its payload')),
      id: option(text('a run ignores a later signal with the same id')),
    },
    ({ name, payload, id }, node) => ({
      name,
      payload: valueOf(payload),
      id: id ?? randomId(node.runtime.host.random),
    }),
  ),
  action('delete', 'Delete runs that have ended.', {}, () => undefined),
]

function action<I>(
  message: string,
  summary: string,
  parameters: Parameters<I>,
  payloadOf: (input: I, node: CommandNode) => unknown,
): Command {
  const more = message === 'signal' ? ' --name review' : ''
  return defineCommand<Selection, Acted>({
    name: `workflow ${message}`,
    summary,
    details: 'Name one run, or select runs with --type and further filters.',
    role: 'operate',
    parameters: {
      run: optional(path('path of one run')),
      ...parameters,
      ...filterParameters,
      dryRun: flag('only count the runs'),
      atMost: option(
        count('do nothing if the filters select more runs', { min: 0, max: Number.MAX_SAFE_INTEGER }),
      ),
    },
    examples: [
      `workflow ${message} order/o17${more}`,
      `workflow ${message} --type order --until 30d --dry-run${more}`,
    ],
    view: async () => (await import('./run.view.ts')).acted,
    run: (input, context) => act(context, input, message, payloadOf(input as I, context.node)),
  })
}

async function act(
  context: MainContext,
  selection: Selection,
  message: string,
  payload: unknown,
): Promise<Acted> {
  const { node, signal, progress } = context
  const { run, type, dryRun } = selection
  const where = whereOf(selection, node.runtime.host.clock.wall())
  if (
    (run === undefined) === (type === undefined) ||
    (run !== undefined && (Object.keys(where).length > 0 || selection.key !== undefined))
  ) {
    throw new Fault('argument-invalid', `Cannot ${message} runs: name one run, or give --type and filters`, {
      hint: 'See which runs a filter selects with "workflow ls".',
    })
  }
  if (run !== undefined) {
    // A signal or a cancellation would create a run of any key.
    const before = await ask(node, run, 'status', undefined)
    const after = dryRun ? before : checked(run, message, await ask(node, run, message, payload))
    const { status, fault } = Object(after) as Partial<WorkflowStatus>
    if (message === 'cancel' && status === 'completed' && !dryRun) throw workflowEnded(message, run, status)
    const isWaiting =
      fault !== undefined && (status === 'paused' || status === 'failed') && fault.code !== 'workflow-paused'
    return {
      action: message,
      isDryRun: dryRun,
      matched: 1,
      status,
      ...(isWaiting && { fault: { code: fault.code, message: fault.message, hint: fault.hint } }),
    }
  }
  const [name = ''] = workflowTypes(node, type)
  const { status, step, failing } = selection
  const selected =
    message === 'delete' ? { status: { in: ['completed', 'failed', 'cancelled'] }, ...where } : where
  const unindexed = new Unindexed()
  const keys = await keysWithPrefix(node, name, selection.key, { where: selected, access: unindexed })
  const search = { where: selected, step, keys, access: unindexed }
  const total = await countRuns(node, name, search)
  if (dryRun) return { action: message, isDryRun: true, matched: total, ...unindexed.report }
  if (total > (selection.atMost ?? total))
    throw new Fault(
      'runs-conflict',
      `Cannot ${message} the runs: the filters now select ${total}, and not ${selection.atMost}`,
      { hint: 'Nothing was changed. Look at the list again.' },
    )
  const failures: string[] = []
  const statuses: Record<string, number> = {}
  let [matched, failed] = [0, 0]
  const actOn = async (one: string): Promise<void> => {
    try {
      const reply = await ask(node, one, 'actIf', { message, payload, status, step, failing })
      if (checked(one, message, reply) === false) return
      const after = (reply as WorkflowStatus | undefined)?.status ?? 'deleted'
      statuses[after] = (statuses[after] ?? 0) + 1
      matched++
    } catch (error) {
      if (++failed <= failuresListed) failures.push((error as Error).message)
    }
  }
  for await (const page of matchingKeys(node, name, search, runsAtOnce)) {
    signal.throwIfAborted()
    await Promise.all(page.map((key) => actOn(entityPath({ name }, key))))
    progress?.(matched + failed, Math.max(total, matched + failed))
  }
  if (failed === 0) return { action: message, isDryRun: false, matched, statuses, ...unindexed.report }
  throw new Fault(
    'runs-conflict',
    `Cannot ${message} ${failed} of ${matched + failed} runs. ${failures[0]}`,
    {
      hint: `The others are done. Repeat the command once the cause is fixed${message === 'signal' ? ', with the same --id, so that no run gets the signal twice' : ''}.`,
      details: { done: matched, failed, failures },
    },
  )
}

/** @throws {Fault} `retry-conflict` */
function checked(run: string, message: string, reply: unknown): unknown {
  const { status, fault } = Object(reply) as Partial<WorkflowStatus>
  if (message !== 'retry' || status !== 'failed') return reply
  throw new Fault(
    'retry-conflict',
    `Cannot retry "${run}": its function fails again with the recorded results. ${fault?.message}`,
    {
      hint: 'It has probably handled the failure with further steps. Start a new run.',
    },
  )
}

/** Reads the records where it can, because a message would activate the run and count as the app's traffic. */
async function detailsOf(node: CommandNode, run: string): Promise<Omit<ShownRun, 'path'>> {
  const target = runPath(node, run)
  const isReadable =
    node.runtime.host.durability !== undefined && node.entityManager.register.find(target) !== undefined
  // During a release, the run's owner may be the only node that can read it.
  const stored = isReadable ? await readStored(node, target).catch(() => null) : null
  if (stored === null) return (await ask(node, run, 'details', undefined)) as RunDetails
  const history = stored?.state as History | undefined
  if (history === undefined || runFields(history) === undefined) throw workflowUnknown(target)
  const decision = decisionOf(target, history)
  const isCancelled = history.abort?.isCancelled === true || history.isCancelledLate === true
  return { ...runDetails(history), ...(decision && { decision }), ...(isCancelled && { isCancelled }) }
}

function decisionOf(run: string, history: History): Decision | undefined {
  const phase = phaseOf(history)
  const about = (kind: Decision['kind'], step: StepRecord | undefined): Decision => ({
    step: step?.name ?? '',
    idempotencyKey: step === undefined ? '' : idempotencyKeyOf(run, history.runId, step.key),
    kind,
    mayEnd: isActive(history),
    mayRetry: kind === 'undo' || mayRepeatUncertain(history),
  })
  switch (phase.kind) {
    case 'needs-result':
      return about('unrecorded', phase.step)
    case 'needs-outcome':
      return about(phase.effect, phase.step)
    case 'undo-failing':
      return phase.step.kind === 'compensation' ? about('undo', phase.step) : undefined
    case 'changed-ask':
      return about('changed', undefined)
    default:
      return undefined
  }
}

async function ask(node: CommandNode, run: string, message: string, payload: unknown): Promise<unknown> {
  return await lookupRef(node.runtime.host, runPath(node, run)).ask(message, payload, askOptions)
}

function runPath(node: CommandNode, run: string): string {
  const [type = '', ...key] = run.split('/')
  workflowTypes(node, type)
  const isEncoded = node.entityManager.register.find(run) !== undefined
  return isEncoded ? run : entityPath({ name: type }, key.join('/'))
}

function valueOf(given: unknown): unknown {
  JSON.stringify(given, (_, value: unknown) => {
    if (!Number.isInteger(value) || Number.isSafeInteger(value)) return value
    throw new Fault('argument-invalid', `Cannot use the number ${String(value)}: JSON may have rounded it`, {
      hint: 'Write it as a string, or as {"$bigint":"…"}.',
    })
  })
  return given === undefined ? undefined : fromExactJson(given, String)
}
