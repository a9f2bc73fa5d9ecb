// Reports a finished run to the log and the configured exports.
import { exportEvents } from './export-actor.ts'
import { durationOf } from './pipeline-state.ts'
import type { Self } from 'troupe'
import type { PipelineState, RunSummary } from './pipeline-state.ts'

export function reportRun(
  self: Pick<Self, 'ref' | 'entity' | 'lookup' | 'log'>,
  { project, name }: PipelineState,
  run: RunSummary,
): void {
  if (run.status === 'failed') self.log.warn(`Run ${run.number} failed`, { code: run.fault?.code })
  exportEvents(self, 'run', () => [
    {
      at: new Date(run.endedMs ?? run.logicalMs),
      project,
      pipeline: name,
      run: run.number,
      version: run.version,
      trigger: run.trigger,
      status: run.status,
      error: run.fault?.code,
      duration_ms: durationOf(run),
      rows_read: run.rowsRead,
      rows_written: run.rowsWritten,
      rows_rejected: run.rowsRejected,
    },
  ])
}
