// Describes a run for operators: the fields of its index, and its steps in time.
import { isActive, isOpen, parentMetadata } from '../history/history.ts'
import { decodeKey, entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { phaseOf } from '../history/phase.ts'
import type { History, StepRecord } from '../history/history.ts'
import type { RunDetails, RunFields, WorkflowStatus } from '../types.ts'

/** The whole fault is in the run's status. */
const problemCharacters = 240

export const severalSteps = '(several)'

/** The conditions of a filter that can change during a run. */
export interface RunCondition {
  readonly status?: string | undefined
  readonly step?: string | undefined
  readonly failing?: boolean | undefined
}

export function meets(fields: RunFields | undefined, { status, step, failing }: RunCondition): boolean {
  if (fields === undefined || fields.status !== (status ?? fields.status)) return false
  if (failing === true && (fields.problem === null || fields.status === 'failed')) return false
  return step === undefined || (fields.steps ?? [fields.step]).includes(step)
}

export function statusOf(history: History): WorkflowStatus['status'] {
  const { status, isQueued } = history
  if (!isActive(history)) return status
  const phase = phaseOf(history)
  const goesOn =
    phase.kind === 'active' ||
    (phase.kind === 'undo-failing' && phase.progress === 'retried') ||
    // Another node may still have the code that matches.
    (phase.kind === 'needs-fix' && phase.fault.code === 'workflow-diverged')
  if (!goesOn) return 'paused'
  return isQueued === true ? 'queued' : status
}

export function runFields(history: History): RunFields | undefined {
  const { status, signals, steps, divergence, fault, startedMs, endedMs } = history
  if (status === 'new' && signals.length === 0) return undefined
  const open = isActive(history) ? [...steps.values()].filter(isOpen) : []
  const names = [...new Set(open.flatMap(({ kind, name }) => (kind === 'signal' ? name.split(' | ') : name)))]
  const failing = open.find((step) => lastFaultOf(step) !== undefined)
  const obstacle = isActive(history) && divergence?.code !== 'workflow-paused' ? divergence : undefined
  const problem =
    obstacle?.message ??
    (failing && lastFaultOf(failing)) ??
    (status === 'failed' ? fault?.message : undefined)
  return {
    status: statusOf(history),
    startedBy: history.metadata?.['caller'] ?? null,
    startedAt: startedMs === undefined ? null : new Date(startedMs),
    endedAt: endedMs === undefined ? null : new Date(endedMs),
    step: names.length > 1 ? severalSteps : (names[0] ?? null),
    steps: names.length > 1 ? names : null,
    problem: problem?.slice(0, problemCharacters).toWellFormed() ?? null,
  }
}

/** A step that is attempted again has no fault of its own. */
function lastFaultOf({ fault, tries }: StepRecord): string | undefined {
  return fault?.message ?? tries?.findLast(({ endedMs }) => endedMs !== undefined)?.error
}

export function runDetails(history: History): RunDetails {
  const { input, result, startedMs, endedMs, signals, generation = 0, metadata } = history
  const [path, runId = '', call = ''] = metadata?.[parentMetadata]?.split(' ') ?? []
  return {
    key: history.id,
    startedBy: metadata?.['caller'],
    parent: path === undefined ? undefined : { path, runId, step: call },
    status: statusOf(history),
    input,
    result,
    fault: (isActive(history) ? history.divergence : undefined) ?? history.fault,
    startedMs,
    endedMs,
    generation,
    signals,
    steps: Array.from(history.steps.values(), (step) => ({
      name: step.name,
      kind: step.kind,
      status: step.status,
      attempts: step.attempts,
      dueMs: step.dueMs,
      fault: step.fault,
      result: step.result,
      startedMs: step.startedMs,
      endedMs: isOpen(step) ? undefined : (step.atMs ?? undefined),
      queue: step.status === 'waiting' ? step.ticket?.queue : undefined,
      tries: step.tries ?? [],
      ...(step.isByOperator && { isByOperator: true }),
      ...(step.corrected && { correctedResult: step.corrected.result }),
      ...(step.target !== undefined && { targets: targetPaths(step.name, step.target) }),
    })),
  }
}

/** A child's step is named after its workflow, and records its plain key. Other steps record paths. */
function targetPaths(name: string, target: string): string[] {
  const paths = target.split(', ')
  const isEncoded = paths.every(
    (path) => path.includes('/') && decodeKey(path.slice(path.indexOf('/') + 1)) !== undefined,
  )
  try {
    return isEncoded ? paths : [entityPath({ name }, target.slice(name.length + 1))]
  } catch {
    // The child's key is invalid, so it has never started.
    return []
  }
}

/** The built-in fields with a workflow's own. */
export function indexWith(own: (run: RunDetails) => unknown): (history: History) => object | undefined {
  const index = (history: History): object | undefined => {
    const fields = runFields(history)
    if (fields === undefined || history.runId === '') return fields
    const added = Object(own(runDetails(history))) as object
    const taken = Object.keys(added).find(
      (name) => name in fields && Reflect.get(added, name) !== Reflect.get(fields, name),
    )
    if (taken !== undefined) throw new TypeError(`every run has the field "${taken}"; choose another name`)
    return { ...added, ...fields }
  }
  // An index is rebuilt when the text of its function changes.
  return Object.assign(index, { toString: () => `[${String(runFields)}, ${String(own)}]` })
}
