// A table of lifecycle and cluster events.
import { ActorLink, Badge, formatTime, Table } from '../index.ts'
import type { Column, Tone } from '../index.ts'
import type { ReactNode } from 'react'
import type { TimelineEntry } from '../../timeline.ts'

type Entry = Pick<TimelineEntry, 'at' | 'kind' | 'path' | 'text'> & {
  readonly id?: string
  readonly node?: string
}

function toneOf({ kind }: Entry): Tone {
  if (/failed|lost|killed|escalated|frozen|expelled|council-stopped/.test(kind)) return 'bad'
  if (/started|recovered|joined|thawed|resumed/.test(kind)) return 'good'
  if (/failover|backoff|suspended|quarantined|stranded|certificate/.test(kind)) return 'warn'
  return kind.startsWith('moved') ? 'info' : 'neutral'
}

export function isAboutNode({ kind }: Entry): boolean {
  return /^(node|thread|council|certificate|file)-/.test(kind)
}

const subjectColumns: Column<Entry>[] = [
  { title: 'Node', cell: ({ node }) => node },
  {
    title: 'Subject',
    cell: (event) =>
      isAboutNode(event) ? event.path !== event.node && event.path : <ActorLink path={event.path} />,
  },
]

export function EventTable({
  events,
  hasSubjects,
}: {
  events: readonly Entry[]
  hasSubjects?: boolean
}): ReactNode {
  return (
    <Table<Entry>
      label="Events"
      rows={events}
      rowKey={(event) => event.id ?? events.indexOf(event)}
      empty="No recent events"
      columns={[
        { title: 'Time', cell: ({ at }) => <time title={at}>{formatTime(at)}</time> },
        {
          title: 'Event',
          cell: (event) => <Badge tone={toneOf(event)}>{event.kind.replaceAll('-', ' ')}</Badge>,
        },
        ...(hasSubjects ? subjectColumns : []),
        { title: 'Detail', cell: ({ text }) => text },
      ]}
    />
  )
}
