// The schedules of cron jobs, with their next and last firings.
import { Card, formatTime, Page, Table, useCommand } from '../../index.ts'
import { Pager, useCursors } from '../pager.tsx'
import { readablePath } from '../../../../commands/framework/format/readable-path.ts'
import { mapResult } from '../../data/queries.ts'
import { call } from '../../data/connection.ts'
import type { Listing, ScheduleLine } from '../../../../commands/built-in/workflows/list.ts'
import type { ReactNode } from 'react'
import { Button } from '../../components/button.tsx'

export default function Schedules(): ReactNode {
  const cursors = useCursors({})
  const query = useCommand<Listing<ScheduleLine>>(
    'schedule ls',
    { after: cursors.after },
    { refreshMs: 3_000 },
  )
  return (
    <Page title="Schedules" description="Cron jobs, the next one first">
      <Card flush>
        <Table
          label="Schedules"
          rows={mapResult(query, ({ lines }) => lines)}
          rowKey={({ path }) => path}
          empty="Nothing is scheduled"
          columns={[
            { title: 'Schedule', cell: ({ path }) => readablePath(path) },
            {
              title: 'Pattern',
              cell: ({ pattern, timeZone }) => <code>{[pattern, timeZone].join(' ')}</code>,
            },
            {
              title: 'Next',
              cell: ({ nextAt, isPaused }) =>
                isPaused === true ? 'paused' : nextAt && <time>{formatTime(nextAt)}</time>,
            },
            {
              title: 'Last success',
              cell: ({ lastAt }) => lastAt && <time>{formatTime(lastAt)}</time>,
            },
            { title: 'Runs', numeric: true, cell: ({ runs }) => runs },
            { title: 'Failures', numeric: true, cell: ({ failures }) => failures },
            { title: 'Last error', cell: ({ lastError }) => lastError },
            { title: 'Actions', cell: (line) => <Actions {...line} /> },
          ]}
        />
        {query.data && <Pager cursors={cursors} next={query.data.next} />}
      </Card>
    </Page>
  )
}

function Actions({ path, isPaused }: ScheduleLine): ReactNode {
  const act = (action: string) => (): Promise<unknown> => call(`schedule ${action}`, { schedule: path })
  return (
    <>
      <Button
        requires="operate"
        confirm={`The job of ${readablePath(path)} runs once, now.`}
        onClick={act('run')}
      >
        Run now
      </Button>{' '}
      <Button requires="operate" onClick={act(isPaused === true ? 'resume' : 'pause')}>
        {isPaused === true ? 'Resume' : 'Pause'}
      </Button>
    </>
  )
}
