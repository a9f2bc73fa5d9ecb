// Removes the text of errors from what a run tells an app's users. An operator finds it with `workflow show`.
import { isShown } from '../../../../runtime/faults/text-mark.ts'
import { hiddenText, withoutCause, withReference } from '../../../../runtime/faults/user-faults.ts'
import type { QueryResult } from '../../../../runtime/contracts/query.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'

/** The parts of a run's status, of its details and of their steps that can have an error. */
interface Failing {
  readonly fault?: FaultRecord | undefined
  readonly parent?: object | undefined
  readonly steps?: readonly Failing[] | undefined
  readonly tries?: readonly { readonly error?: string | undefined }[] | undefined
}

/** Returns any other reply of a run unchanged. @param run becomes the reference */
export function statusForUser<T>(status: T, run: string): T {
  if (typeof status !== 'object' || status === null) return status
  const { fault, parent, steps, tries } = status as Failing
  const shown = fault !== undefined && isShown(fault) ? withoutCause(fault) : undefined
  // An attempt keeps only the start of its fault's text, so nothing else tells who has written it.
  const hides = (error: string | undefined): boolean =>
    error !== undefined && shown?.message.startsWith(error) !== true
  return {
    ...status,
    ...(fault && { fault: shown ?? withReference(fault, run) }),
    // The parent's ids are derived from that of its run.
    ...(parent && { parent: { ...parent, runId: '' } }),
    ...(steps && { steps: steps.map((step) => statusForUser(step, run)) }),
    ...(tries && {
      tries: Array.from(tries, (one) => (hides(one.error) ? { ...one, error: hiddenText(run) } : one)),
    }),
  }
}

/** The field `problem` of a run has only the text of its fault. */
export function runsForUser(result: QueryResult, type: string): QueryResult {
  const rows = Array.from(result.rows, (row) =>
    typeof row.fields['problem'] === 'string'
      ? { ...row, fields: { ...row.fields, problem: hiddenText(`${type}/${row.key}`) } }
      : row,
  )
  return { ...result, rows }
}
