// Moves a test node's time until a workflow run has ended.
import { setTimeout as realSleep } from 'node:timers/promises'
import { Fault } from '../../runtime/faults/fault.ts'
import type { ManualClock } from './manual-clock.ts'
import type { Ref } from '../../runtime/definitions/actor.ts'
import type { WorkflowStatus } from '../../node/features/workflows/types.ts'

/** Real time that a running step gets for real I/O before time is skipped. */
const stepGraceMs = 1_000
/** Skips of a test node's clock that change nothing, each twice as long, before a run counts as stuck. */
const idleSkipsMax = 30

/** @throws {Fault} `workflow-pending` `workflow-unknown` */
export async function skipUntilEnded(run: Ref, clock: ManualClock): Promise<WorkflowStatus> {
  for (let [idle, last] = [0, '']; ; idle++) {
    await clock.settle()
    const [current] = await Promise.all([run.ask('status') as Promise<WorkflowStatus>, clock.settle()])
    const { status, steps, fault } = current
    if (status === 'completed' || status === 'failed' || status === 'cancelled') return current
    const open = steps.filter((step) => step.status === 'running' || step.status === 'waiting')
    const progress = JSON.stringify([status, steps.length, open])
    if (progress !== last) [idle, last] = [0, progress]
    const dueMs = Math.min(...open.map((step) => step.dueMs ?? Infinity))
    const awaitsInput = dueMs === Infinity && open.length > 0 && open.every(({ kind }) => kind === 'signal')
    const skips = idle - (open.some((step) => step.status === 'running') ? stepGraceMs / 10 : 0)
    if (status === 'paused' || awaitsInput || skips > idleSkipsMax) {
      const reason =
        fault?.message ?? `it waits for ${open.map(({ name }) => `"${name}"`).join(', ') || 'its queue'}`
      throw new Fault('workflow-pending', `Workflow "${run.path}" does not end by itself: ${reason}`, {
        hint: 'Send the signal first, or resume the run.',
      })
    }
    // What a running or queued step waits for is not visible here, so time passes in growing steps.
    const isPredictable =
      open.length > 0 &&
      open.every((step) => step.status === 'waiting' && (step.dueMs !== undefined || step.kind === 'signal'))
    if (skips < 0) await realSleep(10)
    else
      await clock.advance(Math.max(1, Math.min(dueMs - clock.wall(), isPredictable ? Infinity : 2 ** skips)))
  }
}
