// A table of log entries, whose actors, callers and traces are links.
import { ActorLink, Badge, Code, formatTime, JsonView, Link, Loaded, useCommand } from '../index.ts'
import { shorten } from '../data/format.ts'
import { CallerLink } from './caller-link.tsx'
import { TableCard } from '../components/table.tsx'
import type { ReactNode } from 'react'
import type { LogView } from '../../logs/cluster-log.ts'
import type { LogEntry } from '../../logs/log-erasure.ts'

const summaryLength = 300
const tones = { debug: 'neutral', info: 'info', warn: 'warn', error: 'bad' } as const

export function LogsOf({ path }: { path: string }): ReactNode {
  const query = useCommand<LogView>('inspector logs', { path }, { refreshMs: 3_000 })
  return <Loaded query={query}>{({ entries }) => <LogEntries entries={entries} />}</Loaded>
}

export function LogEntries({ entries }: { entries: readonly LogEntry[] }): ReactNode {
  // An opened entry must stay open when newer ones arrive above it.
  const rows = [...Map.groupBy(entries, ({ node, time }) => `${node} ${time}`)].flatMap(([moment, same]) =>
    Array.from(same, (entry, index) => ({ ...entry, key: `${moment} ${same.length - index}` })),
  )
  return (
    <TableCard
      title="Latest log entries"
      label="Log entries"
      rows={rows}
      rowKey={({ key }) => key}
      empty="No recent log entry matches"
      columns={[
        { title: 'Time', cell: ({ time }) => <time>{formatTime(time)}</time> },
        { title: 'Level', cell: ({ level }) => <Badge tone={tones[level]}>{level}</Badge> },
        { title: 'Node', cell: ({ node }) => node },
        { title: 'Source', cell: ({ path }) => (path.includes('/') ? <ActorLink path={path} /> : path) },
        {
          title: 'Caller',
          cell: ({ caller }) => caller && <CallerLink caller={caller} />,
        },
        { title: 'Message', cell: (entry) => <EntryText entry={entry} /> },
      ]}
    />
  )
}

export function EntryText({
  entry: { message, stack, details, trace, line },
}: {
  entry: LogEntry
}): ReactNode {
  if (!stack && !trace && details === undefined) return message
  return (
    <details>
      <summary>
        {shorten(message, summaryLength)} {line && <code>{line}</code>}
      </summary>
      {message.length > summaryLength && <p>{message}</p>}
      {trace && (
        <Link page="logs" params={{ trace }}>
          Trace {trace}
        </Link>
      )}
      {stack && <Code>{stack}</Code>}
      {details !== undefined && <JsonView value={details} />}
    </details>
  )
}
