// Formats runs, issues and rows for a terminal.
import { scaleOf } from '../data/columns.ts'
import { formatIssue } from '../definition/pipeline.ts'
import type { Column } from '../data/columns.ts'
import type { Issue } from '../definition/pipeline.ts'
import type { DryRun } from '../execution/dry-run.ts'
import type { Preview } from '../execution/inspect.ts'
import type { RunView, TaskView } from '../orchestration/pipeline-client.ts'
import type { Verification } from '../verification/verify.ts'

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

/** Data must not control the terminal. */
export function printable(text: string): string {
  return text
    .replaceAll(/\r?\n/g, '\\n')
    .replaceAll('\t', '\\t')
    .replaceAll(/\p{Cc}/gu, '\uFFFD')
}

function aligned(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, index) =>
    rows.reduce((most, row) => Math.max(most, row[index]?.length ?? 0), 0),
  )
  return rows.map((row) =>
    row
      .map((cell, index) => cell.padEnd(widths[index] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}

export function taskText({ status, rows, rejected, durationMs, waitingFor }: TaskView): string {
  const parts: string[] = [status]
  if (waitingFor !== undefined) parts.push(`waiting for ${waitingFor}`)
  if (rows !== undefined) parts.push(`${rows} ${rows === 1 ? 'row' : 'rows'}`)
  if (rejected > 0) parts.push(`${rejected} rejected`)
  if (durationMs >= (status === 'running' ? 1000 : 1)) parts.push(seconds(durationMs))
  return parts.join(', ')
}

export function runSummary(run: RunView): string {
  const title = `Run ${run.number} of ${run.pipeline}`
  if (run.rowsRead === undefined || run.endedMs === undefined) return `${title} is ${run.status}`
  const counts = `${run.rowsRead} rows read, ${run.rowsWritten} written, ${run.rowsRejected} rejected`
  const lines = [
    `${title} ${run.status} in ${seconds(run.durationMs)}: ${counts}`,
    ...(run.anomalies ?? []),
    ...(run.warnings ?? []).map((text) => `Warning: ${text}`),
  ]
  if (run.fault !== undefined) lines.push(`${run.fault.message} (${run.fault.code})`, run.fault.hint)
  return lines.map(printable).join('\n')
}

export function runDetails(run: RunView): string {
  const logs = run.tasks.flatMap(({ name, logs: lines }) =>
    lines.map(({ message }) => printable(`${name}: ${message}`)),
  )
  return [
    ...aligned(run.tasks.map((task) => [task.name, task.node ?? '', taskText(task)])),
    ...logs,
    ...(run.verification === undefined ? [] : [verificationText(run.verification)]),
    runSummary(run),
  ].join('\n')
}

export function runExitCode({ status }: RunView): number {
  return Number(status === 'failed' || status === 'cancelled')
}

export function verificationText({ sinks }: Verification): string {
  const lines = sinks.flatMap(({ task, status, note, comparison }) => {
    const title = `${task}: ${status}${note === undefined ? '' : ` (${note})`}`
    if (comparison === undefined) return [title]
    const { sourceRows, targetRows, missing, changed, extra, ranges, differences } = comparison
    if (status === 'equal') return [`${title}, ${sourceRows} rows`]
    const unnamed = missing + changed + extra - differences.length
    return [
      `${title}: ${sourceRows} rows in the source, ${targetRows} in the target; ${missing} missing, ${changed} changed, ${extra} extra`,
      ...ranges
        .filter((range) => range.sourceChecksum !== range.targetChecksum)
        .map(
          (range) =>
            `  keys ${range.from} to ${range.to}: ${range.sourceRows} and ${range.targetRows} rows, checksums ${range.sourceChecksum} and ${range.targetChecksum}`,
        ),
      ...differences.map(
        ({ kind, key, columns }) =>
          `  ${kind}: ${key}${columns.length > 0 ? ` (${columns.join(', ')})` : ''}`,
      ),
      ...(unnamed > 0 ? [`  and ${unnamed} more`] : []),
    ]
  })
  return lines.map(printable).join('\n')
}

export function verificationExitCode({ sinks }: Verification): number {
  return Number(sinks.some(({ status }) => status === 'different'))
}

export function validationText({ isValid, issues }: { isValid: boolean; issues: readonly Issue[] }): string {
  const lines = issues.map((issue) => printable(`${issue.severity}: ${formatIssue(issue)}`))
  return [...lines, `The pipeline is ${isValid ? 'valid' : 'invalid'}`].join('\n')
}

export function previewText({ columns, rows, hasMore }: Preview): string {
  const body = rows.map((row) => columns.map((column) => cellText(row[column.name], column)))
  const lines = aligned([
    columns.map(({ name }) => printable(name)),
    columns.map(({ type }) => type),
    ...body,
  ])
  const footer = `(${hasMore ? 'the first ' : ''}${rows.length} ${rows.length === 1 ? 'row' : 'rows'})`
  return [...(columns.length > 0 ? lines : []), footer].join('\n')
}

function cellText(value: unknown, { type, trimsZeros }: Column): string {
  if (typeof value === 'number' && scaleOf(type) > 0 && trimsZeros !== true) {
    const [whole, fraction = ''] = String(value).split('.')
    if (!String(value).includes('e')) return `${whole}.${fraction.padEnd(scaleOf(type), '0')}`
  }
  const text = printable(typeof value === 'string' ? value : JSON.stringify(value))
  return text.length > 200 ? `${text.slice(0, 199)}…` : text
}

export function dryRunText({ tasks }: DryRun): string {
  const parts = tasks.map((task) => {
    const notes = [`${task.name}: ${task.status}`, ...task.logs, ...(task.fault ? [task.fault.message] : [])]
    return [
      ...notes.map(printable),
      previewText({ ...task, hasMore: task.rowCount > task.rows.length }),
    ].join('\n')
  })
  return parts.join('\n\n')
}
