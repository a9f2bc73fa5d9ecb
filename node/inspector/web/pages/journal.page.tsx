// The history of any durable actor, also of one that has ended and so has no page of its own.
import { Field, formatTime, Link, Page, useCommand, useUrlState } from '../index.ts'
import { useThrottled } from '../data/throttle.ts'
import { readablePath } from '../../../commands/framework/format/readable-path.ts'
import { History } from '../entity/history.tsx'
import { TableCard } from '../components/table.tsx'
import type { JournalActor } from '../../../commands/built-in/journal/ls.ts'
import type { ReactNode } from 'react'

export default function Journal(): ReactNode {
  const [actor] = useUrlState('actor')
  return actor === '' ? (
    <DurableActors />
  ) : (
    <Page
      title={`History of ${readablePath(actor)}`}
      description="State is rebuilt in a copy; the actor is not affected"
      actions={
        <Link page="actor" params={{ path: actor }}>
          Open actor
        </Link>
      }
    >
      <History key={actor} actor={actor} />
    </Page>
  )
}

function DurableActors(): ReactNode {
  const [glob, setGlob] = useUrlState('glob')
  const query = useCommand<JournalActor[]>('inspector journal', {
    glob: useThrottled(glob, 200) || undefined,
  })
  return (
    <Page title="Journal" description="Choose a durable actor to see its state at any point">
      <Field
        label="Path pattern"
        placeholder="customer/*"
        type="search"
        value={glob}
        onChange={setGlob}
        hint="* matches within a segment and ** across segments. The first 200 matches are listed."
      />
      <TableCard
        label="Durable actors"
        rows={query}
        rowKey={({ path }) => path}
        empty="No actor has records"
        columns={[
          {
            title: 'Actor',
            cell: ({ path }) => (
              <Link page="journal" params={{ actor: path }}>
                {readablePath(path)}
              </Link>
            ),
          },
          { title: 'Last record', numeric: true, cell: ({ seq }) => seq },
          {
            title: 'Written',
            numeric: true,
            cell: ({ at }) => <time>{formatTime(at)}</time>,
            sortBy: ({ at }) => at,
          },
        ]}
      />
    </Page>
  )
}
