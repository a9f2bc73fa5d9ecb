// The result of comparing a run's sinks with its sources.
import { Button, Card, formatNumber, formatTime, Notice, Table } from 'troupe/inspector'
import { call } from './commands.ts'
import type { ReactNode } from 'react'
import type { RunView } from '../orchestration/pipeline-client.ts'
import type { SinkVerification } from '../verification/verify.ts'

export function VerificationCard({ run, canVerify }: { run: RunView; canVerify: boolean }): ReactNode {
  const { verification, project, pipeline: name } = run
  const differs = verification?.sinks.some(({ status }) => status === 'different') === true
  const actions = canVerify && (
    <>
      <Button onClick={() => call('pipeline verify', { project, name })}>Verify</Button>
      {differs && (
        <Button onClick={() => call('pipeline verify', { project, name, repair: true })}>Repair</Button>
      )}
    </>
  )
  if (verification === undefined && !canVerify) return null
  return (
    <Card title="Verification" actions={actions}>
      <p className="muted">
        {verification === undefined
          ? 'Compares the tables that this pipeline writes with all rows of its sources.'
          : `Compared with the sources at ${formatTime(verification.atMs)}`}
      </p>
      {verification?.sinks.map((sink) => (
        <Sink key={sink.task} sink={sink} />
      ))}
    </Card>
  )
}

function Sink({ sink: { task, status, note, comparison } }: { sink: SinkVerification }): ReactNode {
  const ranges = comparison?.ranges.filter((range) => range.sourceChecksum !== range.targetChecksum) ?? []
  const text = [
    `${task}: ${status}`,
    comparison &&
      `${formatNumber(comparison.sourceRows)} rows in the source and ${formatNumber(comparison.targetRows)} in the target`,
    comparison &&
      status !== 'equal' &&
      `${comparison.missing} missing, ${comparison.changed} changed, ${comparison.extra} extra`,
    note,
  ]
    .filter(Boolean)
    .join('; ')
  return (
    <>
      {status === 'different' ? <Notice tone="bad">{text}</Notice> : <p>{text}</p>}
      {ranges.length > 0 && (
        <Table
          label={`Differing key ranges of ${task}`}
          rows={ranges}
          columns={[
            { title: 'Keys', cell: ({ from, to }) => `${from} to ${to}` },
            { title: 'Source rows', cell: ({ sourceRows }) => formatNumber(sourceRows), numeric: true },
            { title: 'Target rows', cell: ({ targetRows }) => formatNumber(targetRows), numeric: true },
            { title: 'Source checksum', cell: ({ sourceChecksum }) => sourceChecksum },
            { title: 'Target checksum', cell: ({ targetChecksum }) => targetChecksum },
          ]}
        />
      )}
      {comparison !== undefined && comparison.differences.length > 0 && (
        <Table
          label={`Differing rows of ${task}`}
          rows={comparison.differences}
          columns={[
            { title: 'Row', cell: ({ key }) => key },
            { title: 'Difference', cell: ({ kind }) => kind },
            { title: 'Columns', cell: ({ columns }) => columns.join(', ') },
          ]}
        />
      )}
    </>
  )
}
