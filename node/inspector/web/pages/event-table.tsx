// A table of lifecycle and cluster events.
import { useState } from 'react'
import { groupEvents } from '../../event-groups.ts'
import { ActorLink, Badge, formatTime, Table } from '../index.ts'
import type { Column, Tone } from '../index.ts'
import type { ReactNode } from 'react'
import type { TimelineEntry } from '../../timeline.ts'

type Entry = Pick<TimelineEntry, 'at' | 'kind' | 'path' | 'text'> & {
  readonly id?: string
  readonly node?: string
}

const explanations: Readonly<Record<string, string>> = {
  'node-frozen': 'its lease expired, so its actors are paused',
  'node-thawed': 'it has a lease, so its actors may run',
}

function toneOf({ kind }: Entry): Tone {
  if (/failed|lost|killed|escalated|frozen|expelled|council-stopped/.test(kind)) return 'bad'
  if (/started|recovered|joined|thawed|resumed/.test(kind)) return 'good'
  if (/failover|backoff|suspended|quarantined|stranded|certificate/.test(kind)) return 'warn'
  return /^(moved|deployment)/.test(kind) ? 'info' : 'neutral'
}

export function isAboutNode({ kind }: Entry): boolean {
  return /^(node|thread|council|certificate|file)-|^deployment$/.test(kind)
}

/** An event that stands for those like it, or one of them in an open group. */
type Row = Entry & { readonly key: string; readonly group?: readonly Entry[] }

const subjectColumns: Column<Row>[] = [
  { title: 'Node', cell: ({ node }) => node },
  { title: 'Subject', cell: (row) => <Subject {...row} /> },
]

function Subject(row: Row): ReactNode {
  if (isAboutNode(row) || row.path === '') return row.path !== row.node && row.path
  const others = new Set(row.group?.map(({ path }) => path)).size - 1
  return (
    <>
      <ActorLink path={row.path} /> {others > 0 && <span className="muted">and {others} more</span>}
    </>
  )
}

export function EventTable({
  events,
  hasSubjects,
}: {
  events: readonly Entry[]
  hasSubjects?: boolean
}): ReactNode {
  // Any member marks its group as open, because events come and go at both ends.
  const [opened, setOpened] = useState<ReadonlySet<string>>(new Set())
  const keyOf = (event: Entry): string => event.id ?? `${event.at} ${event.kind} ${event.text}`
  const isOpen = (group: readonly Entry[]): boolean => group.some((event) => opened.has(keyOf(event)))
  const toggle = (group: readonly Entry[]): void => {
    const keys = new Set(group.map(keyOf))
    setOpened(isOpen(group) ? opened.difference(keys) : opened.union(keys))
  }
  const rows: Row[] = []
  for (const group of groupEvents(events)) {
    rows.push({ ...group[0], key: `group ${keyOf(group[0])}`, group })
    if (group.length > 1 && isOpen(group))
      for (const event of group) rows.push({ ...event, key: keyOf(event) })
  }
  const kindCell = (row: Row): ReactNode => {
    const { group } = row
    if (group === undefined)
      return <span className="event-member muted">{row.kind.replaceAll('-', ' ')}</span>
    return (
      <span className="event-kind">
        <Badge tone={toneOf(row)}>{row.kind.replaceAll('-', ' ')}</Badge>
        {group.length > 1 && (
          <button
            className="disclosure"
            aria-expanded={isOpen(group)}
            title={`Since ${formatTime(group.at(-1)?.at ?? row.at)}`}
            onClick={() => toggle(group)}
          >
            {group.length} times
          </button>
        )}
      </span>
    )
  }
  return (
    <Table<Row>
      label="Events"
      rows={rows}
      rowKey={(row) => (row.id === undefined ? rows.indexOf(row) : row.key)}
      empty="No recent events"
      columns={[
        { title: 'Time', cell: ({ at }) => <time title={at}>{formatTime(at)}</time> },
        { title: 'Event', cell: kindCell },
        ...(hasSubjects ? subjectColumns : []),
        { title: 'Detail', cell: ({ kind, text }) => text || explanations[kind] },
      ]}
    />
  )
}
