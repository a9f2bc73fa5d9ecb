// The page of a `pipeline-result-reader`: the last successful result of each pipeline.
import { Card, Empty, Field, formatNumber, Loaded, Notice, Page, Stack, useUrlState } from 'troupe/inspector'
import { useCommand } from './commands.ts'
import { Downloads } from './files.tsx'
import { WithProject } from './project.tsx'
import { ResultChart } from './result-chart.tsx'
import { useRows } from './result-view.tsx'
import { RowsTable } from './rows-table.tsx'
import type { ReactNode } from 'react'
import type { ReportView } from '../service/results.ts'
import type { ProjectProps } from './project.tsx'

const timeOf = (time: string): string =>
  new Date(time).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' })

/** Each source has its own time, so that a fresh one does not hide one that has stopped. */
function ageOf({ asOf, sources }: ReportView): string {
  if (sources.length < 2) return `Data from ${timeOf(asOf)}`
  return `Data from ${sources.map(({ name, changed }) => `${timeOf(changed)} (${name})`).join(', ')}`
}

export default function ReportsPage(): ReactNode {
  return <WithProject page="pipeline-reports" needs="result-reader" view={Reports} />
}

function Reports({ project, picker }: ProjectProps): ReactNode {
  const query = useCommand<ReportView[]>('pipeline results', { project }, { refreshMs: 30_000 })
  const [chosen, choose] = useUrlState('name')
  const report = chosen === '' ? query.data?.[0] : query.data?.find(({ name }) => name === chosen)
  return (
    <Page title={report?.title ?? 'Reports'} description={report && ageOf(report)} actions={picker}>
      <Loaded query={query}>
        {(reports) => (
          <Stack>
            {reports.some((other) => other !== report) && (
              <Field
                label="Report"
                options={[
                  ...(report ? [] : ['']),
                  ...reports.map(({ name, title }) => ({ value: name, label: title })),
                ]}
                value={report?.name ?? ''}
                onChange={choose}
              />
            )}
            {report === undefined && <Empty title="There is no result to show." />}
            {report?.failed !== undefined && (
              <Notice tone="bad">
                The last update failed on {timeOf(report.failed)}. This is the older result from{' '}
                {timeOf(report.asOf)}.
              </Notice>
            )}
            {report?.results.map((result) => (
              <Result
                key={`${report.name} ${report.run} ${result.task}`}
                project={project}
                report={report}
                {...result}
              />
            ))}
          </Stack>
        )}
      </Loaded>
    </Page>
  )
}

function Result({
  project,
  report,
  task,
  rows,
  isWhole,
}: ReportView['results'][number] & { project: string; report: ReportView }): ReactNode {
  const address = { name: report.name, task, rows: 'result' }
  const preview = useRows(project, { ...address, run: report.run })
  const title = report.results.length > 1 ? task : 'Result'
  return (
    <Card title={title}>
      {!isWhole && <p className="muted">These are the rows that the last update has added or changed.</p>}
      <Downloads project={project} {...address} label="the result" />
      {preview && 'error' in preview && <Notice tone="bad">{preview.error.message}</Notice>}
      {preview && 'rows' in preview && (
        <>
          <ResultChart preview={preview} />
          {preview.hasMore && (
            <p className="muted">
              The {preview.isNewestFirst ? 'newest' : 'first'} {formatNumber(preview.rows.length)} of{' '}
              {formatNumber(rows)} rows. A download has all.
            </p>
          )}
          <RowsTable label={title} preview={preview} />
        </>
      )}
    </Card>
  )
}
