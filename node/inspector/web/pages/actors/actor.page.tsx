// One actor, or one entity whether or not it is in memory: its state, history, pending work, logs and supervision.
import { ActorActions, SendMessage } from './actor-actions.tsx'
import {
  ActorLink,
  Badge,
  Card,
  Code,
  ErrorNotice,
  Facts,
  formatDuration,
  Grid,
  JsonView,
  Link,
  Loaded,
  Notice,
  Page,
  Row,
  Stat,
  Stats,
  Tabs,
  useCommand,
  useSession,
  useUrlState,
} from '../../index.ts'
import { EventTable } from '../event-table.tsx'
import { StatusBadge } from '../status.tsx'
import { readablePath } from '../../../../commands/framework/format/readable-path.ts'
import { History } from '../../entity/history.tsx'
import { LogsOf } from '../../entity/log-entries.tsx'
import { PendingWork } from '../../entity/pending-work.tsx'
import { StuckWork } from '../../entity/stuck-work.tsx'
import { Connections } from '../../entity/connections.tsx'
import { mapResult } from '../../data/queries.ts'
import { TableCard } from '../../components/table.tsx'
import type { EntityDetails } from '../../../entities.ts'
import type { Diagnosis, Why } from '../../../../commands/built-in/actors/inspect/why.ts'
import type { Info } from '../../../../commands/built-in/actors/inspect/info.ts'
import type { MailboxView } from '../../../../commands/built-in/actors/inspect/mailbox.ts'
import type { ReactNode } from 'react'
import type { StateResult } from '../../../../commands/built-in/actors/inspect/state.ts'

const live = { refreshMs: 1_000 }
/** Naming shorter work would make the header jump at every refresh. */
const busyMsMin = 250

export default function Actor(): ReactNode {
  const [actor] = useUrlState('path')
  const { data, error } = useCommand<Diagnosis>('why', { actor }, live)
  const why = data && 'care' in data ? data : undefined
  const info = useCommand<Info>('info', why?.status === 'ended' ? null : { actor }, live)
  return (
    <Page
      key={actor}
      title={readablePath(actor) || 'Actor'}
      description={why && <Summary why={why} isEntity={Boolean(info.data?.entity)} />}
      actions={info.data && info.data.status !== 'passivated' && <ActorActions info={info.data} />}
    >
      <Loaded query={{ data: why, error: error ?? (why ? undefined : info.error) }}>
        {(loaded) => <Details why={loaded} info={info.data} />}
      </Loaded>
      {(error !== undefined || why?.status === 'ended') && (
        <Notice>
          A durable actor that is not running still has its{' '}
          <Link page="journal" params={{ actor }}>
            journal
          </Link>
          . An entity that has never stored anything has only its{' '}
          <Link page="logs" params={{ path: actor }}>
            log entries
          </Link>
          .
        </Notice>
      )}
    </Page>
  )
}

function Summary({ why, isEntity }: { why: Why; isEntity: boolean }): ReactNode {
  const { node, can } = useSession()
  return (
    <Row>
      {isEntity && why.status === 'running' ? (
        <Badge tone="good">in memory</Badge>
      ) : (
        <StatusBadge status={why.status} />
      )}
      <span>
        {why.definition} v{why.version} on {why.node ?? node}
        {why.status !== 'passivated' && `, thread ${why.thread ?? 0}`}
      </span>
      {why.busyMs !== null && why.busyMs >= busyMsMin && why.message !== null && (
        <span>
          · for {formatDuration(why.busyMs)} with {why.message}
        </span>
      )}
      {why.startsInMs !== null && <span>· restarts in {formatDuration(why.startsInMs)}</span>}
      {can('trace') && (
        <Link page="trace" params={{ actor: why.path }}>
          Trace messages
        </Link>
      )}
    </Row>
  )
}

function Details({ why, info }: { why: Why; info: Info | undefined }): ReactNode {
  const { fault, path } = why
  const isActive = why.status !== 'passivated'
  const { data: entity } = useCommand<EntityDetails>(
    'inspector entity',
    info?.entity ? { actor: path } : null,
    { refreshMs: 3_000 },
  )
  const events = {
    id: 'events',
    title: 'Events',
    content: (
      <Card flush>
        <EventTable events={why.events.toReversed()} />
      </Card>
    ),
  }
  const running = info && [
    {
      id: 'state',
      title: 'State',
      content: (
        <Grid>
          <State info={info} />
          <SendMessage info={info} />
        </Grid>
      ),
    },
    ...(info.journal ? [{ id: 'history', title: 'History', content: <History actor={path} /> }] : []),
    ...(entity?.connections
      ? [{ id: 'connections', title: 'Connections', content: <Connections {...entity.connections} /> }]
      : []),
    ...(entity ? [{ id: 'pending', title: 'Pending', content: <PendingWork details={entity} /> }] : []),
    ...(isActive
      ? [
          { id: 'mailbox', title: 'Mailbox', content: <Mailbox actor={path} /> },
          { id: 'supervision', title: 'Supervision', content: <Supervision why={why} info={info} /> },
        ]
      : []),
  ]
  return (
    <>
      {entity?.isRun && (
        <Notice>
          This is a workflow run.{' '}
          <Link page="run" params={{ path }}>
            Show its steps
          </Link>
        </Notice>
      )}
      {isActive && (
        <Stats>
          <Stat label="Mailbox" value={why.waiting} />
          <Stat label="Handled" value={why.handled} />
          <Stat label="Restarts" value={why.restarts} tone={why.restarts > 0 ? 'warn' : undefined} />
          <Stat label="Dead letters" value={why.dead + why.refused} />
          <Stat label="CPU time" value={formatDuration(why.cpuMs)} />
        </Stats>
      )}
      <StuckWork path={path} />
      {fault && (
        <Card title="Last fault">
          <ErrorNotice error={fault} />
          {fault.stack.length > 0 && <Code>{fault.stack.join('\n')}</Code>}
        </Card>
      )}
      <Tabs
        tabs={[...(running ?? []), { id: 'logs', title: 'Logs', content: <LogsOf path={path} /> }, events]}
      />
    </>
  )
}

function State({ info: { path: actor } }: { info: Info }): ReactNode {
  const query = useCommand<StateResult>('state', { actor }, live)
  return (
    <Card title="Current state">
      <Loaded query={query}>{({ state }) => <JsonView value={state} />}</Loaded>
    </Card>
  )
}

function Mailbox({ actor }: { actor: string }): ReactNode {
  const query = useCommand<MailboxView>('mailbox', { actor, peek: 50 }, live)
  return (
    <TableCard
      label="Next messages"
      rows={mapResult(query, ({ messages }) => messages)}
      empty="The mailbox is empty"
      columns={[
        { title: 'Position', cell: ({ position }) => position },
        {
          title: 'Message',
          cell: ({ message, kind }) => (
            <>
              {message} <span className="muted">{kind}</span>
            </>
          ),
        },
        { title: 'From', cell: ({ from }) => from && <ActorLink path={from} /> },
        { title: 'Payload', cell: ({ payload }) => <code>{JSON.stringify(payload)}</code> },
      ]}
    />
  )
}

function Supervision({ why: { care }, info }: { why: Why; info: Info }): ReactNode {
  return (
    <Card>
      <Facts
        items={{
          Supervisor: info.parent === '' ? 'the node' : <ActorLink path={info.parent} />,
          Strategy: care?.strategy,
          'Restart type': info.restart,
          'Restart budget':
            care?.backoff === null
              ? `${care.left} of ${care.intensity} left per ${formatDuration(care.periodMs)}`
              : undefined,
          Backoff: care?.backoff
            ? `${formatDuration(care.backoff.minMs)} to ${formatDuration(care.backoff.maxMs)}`
            : 'none',
          Children:
            info.children > 0 ? (
              <Link page="actors" params={{ search: `${info.path}/` }}>
                {info.children}
              </Link>
            ) : (
              0
            ),
          Timers: info.timers,
          Watchers: info.watchers,
        }}
      />
    </Card>
  )
}
