// In strict mode, a run that completes names what would pause another run of its code in production.
import { localRef } from '../../../../runtime/messaging/ref.ts'
import { unguardedSteps } from './compensation.ts'
import { warnOnce } from '../../../../runtime/cell/diagnostics/warn-once.ts'
import type { Execution } from './execution.ts'
import type { History, WorkflowSelf } from '../history/history.ts'
import type { Replayer } from './replayer.ts'

export async function adviseAuthor(
  self: WorkflowSelf,
  replayer: Replayer,
  execution: Execution,
  history: History,
): Promise<void> {
  const { host, runningCell: cell } = localRef(self.ref)
  if (!host.isStrict || cell === undefined) return
  for (const { name } of unguardedSteps(history, execution))
    warnOnce(cell, `The run ${unguardedAdvice(name)}`)
  if (!execution.inOrder.some(({ digest }) => digest !== undefined)) return
  for (const { name } of (await replayer.another().replay()).alteredAsks)
    warnOnce(
      cell,
      `The payload of the step "${name}" is not deterministic, so a run would pause after a restart. Use flow.now and flow.uuid, or compute it in a step.`,
    )
}

/** Follows a subject, such as "The run". */
export function unguardedAdvice(step: string): string {
  return `would pause if it failed or were cancelled after the step "${step}", which has no compensation. Give that step compensate, or needsCompensation: false if its effect may stay.`
}
