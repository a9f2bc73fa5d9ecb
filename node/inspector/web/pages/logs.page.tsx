// The cluster's errors by throwing line, its stuck work, and its recent log entries.
import {
  Button,
  Field,
  formatNumber,
  formatTime,
  Link,
  Loaded,
  Notice,
  Page,
  useCommand,
  useUrlState,
} from '../index.ts'
import { useThrottled } from '../data/throttle.ts'
import { EntryText, LogEntries } from '../entity/log-entries.tsx'
import { StuckWork } from '../entity/stuck-work.tsx'
import { TableCard } from '../components/table.tsx'
import type { ReactNode } from 'react'
import type { LogView } from '../../logs/cluster-log.ts'

const levels = [{ value: '', label: 'All' }, 'info', 'warn', 'error']

function useFilter(name: string): {
  field: { value: string; onChange: (value: string) => void }
  value: string | undefined
} {
  const [value, onChange] = useUrlState(name)
  return { field: { value, onChange }, value: useThrottled(value.trim(), 300) || undefined }
}

export default function Logs(): ReactNode {
  const filters = {
    path: useFilter('path'),
    caller: useFilter('caller'),
    trace: useFilter('trace'),
    search: useFilter('search'),
    level: useFilter('level'),
    line: useFilter('line'),
  }
  const input = Object.fromEntries(Object.entries(filters).map(([name, { value }]) => [name, value]))
  const isFiltered = Object.values(input).some((value) => value !== undefined)
  const query = useCommand<LogView>('inspector logs', input, { refreshMs: 3_000 })
  return (
    <Page title="Logs" description="Recent errors and log entries of all nodes">
      <div className="toolbar">
        <Field label="Entity, run or type" type="search" placeholder="wallet/ada" {...filters.path.field} />
        <Field label="Caller" type="search" {...filters.caller.field} />
        <Field label="Trace" type="search" {...filters.trace.field} />
        <Field label="Text" type="search" {...filters.search.field} />
        <Field label="Lowest level" options={levels} {...filters.level.field} />
        {filters.line.value && (
          <Button onClick={() => filters.line.field.onChange('')}>Show all lines</Button>
        )}
      </div>
      <Loaded query={query}>
        {({ entries, groups, incomplete }) => (
          <>
            {incomplete.length > 0 && (
              <Notice tone="warn">
                The logs of {incomplete.join(', ')} are missing: there was no response.
              </Notice>
            )}
            <TableCard
              title="Errors by line"
              actions={
                isFiltered &&
                groups.length > 0 && (
                  <small className="muted">
                    Each row covers all errors of its line, including those outside the filters
                  </small>
                )
              }
              rows={groups}
              rowKey={({ folder = '', line }) => folder + line}
              empty={isFiltered ? 'No error matches the filters' : 'No errors are recorded'}
              columns={[
                {
                  title: 'Line',
                  cell: ({ folder, line }) => (
                    <Link page="logs" params={{ line }}>
                      {folder}
                      {line}
                    </Link>
                  ),
                },
                {
                  title: 'Latest error',
                  cell: ({ last }) =>
                    last ? <EntryText entry={{ ...last, line: undefined }} /> : 'erased or hidden',
                },
                {
                  title: 'Total count',
                  numeric: true,
                  cell: ({ count }) => formatNumber(count),
                  sortBy: ({ count }) => -count,
                },
                {
                  title: 'First',
                  cell: ({ firstMs, firstRelease }) => (
                    <>
                      <time>{formatTime(firstMs)}</time>
                      <div className="muted">{firstRelease}</div>
                    </>
                  ),
                },
                { title: 'Last', cell: ({ lastMs }) => <time>{formatTime(lastMs)}</time> },
              ]}
            />
            <StuckWork path={filters.path.value?.replace(/\/$/, '')} />
            <LogEntries entries={entries} />
          </>
        )}
      </Loaded>
    </Page>
  )
}
