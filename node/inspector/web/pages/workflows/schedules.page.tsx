// The schedules of cron jobs, with their next and last firings.
import { Card, formatTime, Page, Table, useCommand } from '../../index.ts'
import { Pager, useCursors } from '../pager.tsx'
import { readablePath } from '../../../../commands/framework/format/readable-path.ts'
import { mapResult } from '../../data/queries.ts'
import type { Listing, ScheduleLine } from '../../../../commands/built-in/workflows/list.ts'
import type { ReactNode } from 'react'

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
            { title: 'Next', cell: ({ nextAt }) => nextAt && <time>{formatTime(nextAt)}</time> },
            {
              title: 'Last success',
              cell: ({ lastAt }) => lastAt && <time>{formatTime(lastAt)}</time>,
            },
            { title: 'Runs', numeric: true, cell: ({ runs }) => runs },
            { title: 'Failures', numeric: true, cell: ({ failures }) => failures },
            { title: 'Last error', cell: ({ lastError }) => lastError },
          ]}
        />
        {query.data && <Pager cursors={cursors} next={query.data.next} />}
      </Card>
    </Page>
  )
}
