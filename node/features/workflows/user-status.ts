// Removes the text of bugs from what a run tells an app's users. An operator finds it with `workflow show`.
import { Fault } from '../../../runtime/fault.ts'
import {
  hiddenText,
  quotesBug,
  withoutBugCause,
  withoutBugText,
  withoutTextMark,
} from '../../../runtime/faults/bug-text.ts'
import { mayQuoteBug } from '../../../runtime/faults/text-mark.ts'
import type { QueryResult } from '../../../runtime/contracts/query.ts'
import type { FaultRecord } from '../../../runtime/fault.ts'

/** The parts of a run's status, of its details and of their steps that can have an error. */
interface Failing {
  readonly fault?: FaultRecord | undefined
  readonly error?: string | undefined
  readonly steps?: readonly Failing[] | undefined
  readonly tries?: readonly Failing[] | undefined
}

/** Returns any other reply of a run unchanged. @param run becomes the reference */
export function statusForUser<T>(status: T, run: string, isAfterBug = false): T {
  if (typeof status !== 'object' || status === null) return status
  const { fault, error, steps, tries } = status as Failing
  const hasBug = isAfterBug || (fault !== undefined && quotesBug(fault))
  return {
    ...status,
    ...(fault && {
      fault: quotesBug(fault)
        ? withoutBugText(fault, run)
        : withoutTextMark(withoutBugCause(Fault.from(fault))).toJSON(),
    }),
    ...(error !== undefined && (hasBug || mayQuoteBug(error)) && { error: hiddenText(run) }),
    ...(steps && { steps: steps.map((step) => statusForUser(step, run, hasBug)) }),
    ...(tries && { tries: tries.map((attempt) => statusForUser(attempt, run, hasBug)) }),
  }
}

/** The field `problem` of a run has the message of its fault. */
export function runsForUser(result: QueryResult, type: string): QueryResult {
  const rows = Array.from(result.rows, (row) => {
    const { problem, status } = row.fields as { readonly problem?: unknown; readonly status?: unknown }
    if (typeof problem !== 'string' || !(status === 'paused' || mayQuoteBug(problem))) return row
    return { ...row, fields: { ...row.fields, problem: hiddenText(`${type}/${row.key}`) } }
  })
  return { ...result, rows }
}
