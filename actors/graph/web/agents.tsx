// Installed agents: their grants, changes and refusals.
import {
  Badge,
  Button,
  Card,
  Field,
  Form,
  Grid,
  Loaded,
  Row,
  Table,
  call,
  fileInput,
  formatTime,
  parseJson,
  useCommand,
} from 'troupe/inspector'
import { NoteLink, splitList } from './parts.tsx'
import type { ReactNode } from 'react'
import type { AgentRecord } from '../agents/agent-runner.ts'
import type { Change } from '../model.ts'

const lists = { read: 'Read types', write: 'Write types', messaging: 'Chats', hosts: 'Hosts' }
const bundled = { tagger: 'Tags notes by keyword.', tasks: 'Counts open and completed tasks.' }
type ListName = keyof typeof lists

/** An uploaded agent starts without permissions, so that the user sees what it requests before granting it. */
async function install({
  name,
  module,
  manifest,
}: {
  name: string
  module: File
  manifest: File
}): Promise<void> {
  await call('graph agent install', {
    name,
    module: await fileInput(module),
    manifest: parseJson(await manifest.text()),
    grant: {},
  })
}

export function Agents(): ReactNode {
  const query = useCommand<AgentRecord[]>('graph agents', {}, { refreshMs: 2_000 })
  return (
    <>
      <Loaded query={query}>
        {(agents) => agents.map((agent) => <Agent key={agent.name} agent={agent} />)}
      </Loaded>
      <Grid>
        <Card title="Bundled agents">
          <p className="muted">They can read and write notes, and nothing else.</p>
          {Object.entries(bundled).map(([name, description]) => (
            <Row key={name}>
              <Button
                disabled={query.data?.some((agent) => agent.name === name) === true}
                onClick={() => call('graph agent install', { name })}
              >
                Install {name}
              </Button>
              {description}
            </Row>
          ))}
        </Card>
        <Card title="Your own agent">
          <Form submit="Install without permissions" reset onSubmit={install}>
            <Field label="Name" name="name" required />
            <Field label="JavaScript or WebAssembly module" name="module" type="file" required />
            <Field label="Manifest" name="manifest" type="file" required />
          </Form>
        </Card>
      </Grid>
    </>
  )
}

function Agent({ agent }: { agent: AgentRecord }): ReactNode {
  const { name, status, manifest, events } = agent
  const changes =
    useCommand<{ changes: Change[] }>('graph agent show', { name }, { refreshMs: 2_000 }).data?.changes ?? []
  const run = (action: string) => () => call(`graph agent ${action}`, { name })
  const actions = (
    <Row>
      <Button success="Finished" onClick={run('run')}>
        Run on all notes
      </Button>
      <Button success="Undone" confirm={`Undo every change by ${name}?`} onClick={run('undo')}>
        Undo all
      </Button>
      <Button danger onClick={run('revoke')}>
        Revoke
      </Button>
      <Button danger confirm={`Remove ${name}?`} onClick={run('remove')}>
        Remove
      </Button>
    </Row>
  )
  return (
    <Card title={name} actions={actions}>
      <Row>
        <Badge tone={status === 'active' ? 'good' : 'bad'}>{status}</Badge>
        {manifest.description}
      </Row>
      <Grant key={JSON.stringify(agent.grant)} agent={agent} />
      <Table
        label={`Changes by ${name}`}
        rows={changes}
        empty="No changes yet"
        columns={[
          { title: 'Time', cell: ({ atMs }) => formatTime(atMs) },
          {
            title: 'Changed',
            cell: ({ nodes }) => (
              <Row>
                {nodes.map((id) => (
                  <NoteLink key={id} id={id} />
                ))}
              </Row>
            ),
          },
          {
            title: 'Actions',
            cell: ({ version }) => (
              <Button success="Undone" onClick={() => call('graph undo', { version })}>
                Undo
              </Button>
            ),
          },
        ]}
      />
      {events.length > 0 && (
        <Table
          label={`Log of ${name}`}
          rows={events.toReversed()}
          columns={[
            { title: 'Time', cell: ({ atMs }) => formatTime(atMs) },
            {
              title: 'Event',
              cell: ({ kind }) => <Badge tone={kind === 'log' ? 'neutral' : 'warn'}>{kind}</Badge>,
            },
            { title: 'Detail', cell: ({ text }) => text },
          ]}
        />
      )}
    </Card>
  )
}

function Grant({
  agent: {
    name,
    grant,
    manifest: { permissions },
  },
}: {
  agent: AgentRecord
}): ReactNode {
  const requested = (Object.keys(lists) as ListName[]).filter((key) => permissions[key].length > 0)
  const save = (values: Record<ListName, string> & { timers?: boolean }): Promise<unknown> =>
    call('graph agent grant', {
      name,
      grant: { ...values, ...Object.fromEntries(requested.map((key) => [key, splitList(values[key])])) },
    })
  return (
    <Form inline submit="Save grant" success="Grant saved" onSubmit={save}>
      {requested.map((key) => (
        <Field
          key={key}
          label={`${lists[key]} (requests ${permissions[key].join(', ')})`}
          name={key}
          defaultValue={grant[key].join(', ')}
        />
      ))}
      {permissions.timers && (
        <Field label="Timers" name="timers" type="checkbox" defaultChecked={grant.timers} />
      )}
    </Form>
  )
}
