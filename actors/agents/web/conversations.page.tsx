// Agents' conversations: each turn with its tool calls and cost, and the decisions that it waits for.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Code,
  Empty,
  Field,
  Link,
  Loaded,
  Notice,
  Page,
  Row,
  Stack,
  TableCard,
  client,
  useCommand,
  useUrlState,
  UserName,
} from 'troupe/inspector'
import './agents.css'
import { formatUsd } from '../../gateway/web/index.ts'
import type { AgentTurn, AgentView } from '../agent/types.ts'
import type { ConversationRow } from '../service/conversations.ts'

type Send = (message: string, payload?: object) => Promise<unknown>

const tones = { running: 'info', paused: 'warn', completed: 'good', failed: 'bad' } as const

export default function ConversationsPage() {
  const [agent] = useUrlState('agent')
  const [key] = useUrlState('key')
  return (
    <Page
      title="Conversations"
      description={agent ? `${agent} / ${key}` : "Each agent's turns, tool calls and cost."}
      actions={agent ? <Link page="conversations">All conversations</Link> : undefined}
    >
      {agent ? <Conversation agent={agent} entityKey={key} /> : <Conversations />}
    </Page>
  )
}

function Conversations() {
  const [status, setStatus] = useUrlState('status')
  const query = useCommand<ConversationRow[]>('conversation ls', status ? { status } : {}, {
    refreshMs: 3_000,
  })
  return (
    <Stack>
      <Row>
        <Field
          label="Status"
          value={status}
          onChange={setStatus}
          options={[{ value: '', label: 'any' }, ...Object.keys(tones)]}
        />
      </Row>
      <TableCard
        title="The latest 100"
        label="Conversations"
        rows={query}
        empty="No conversations"
        columns={[
          {
            title: 'Agent',
            cell: ({ agent, key }) => (
              <Link page="conversations" params={{ agent, key }}>
                {agent} / {key}
              </Link>
            ),
          },
          { title: 'Status', cell: (row) => <Badge tone={tones[row.status]}>{row.status}</Badge> },
          { title: 'Cause', cell: (row) => row.cause },
          { title: 'Turns', cell: (row) => row.turns, numeric: true },
          { title: 'Cost', cell: (row) => formatUsd(row.spentUsd), numeric: true },
        ]}
      />
    </Stack>
  )
}

function Conversation({ agent, entityKey: key }: { agent: string; entityKey: string }) {
  const [position, setPosition] = useState<string>()
  const query = useCommand<AgentView>(
    'conversation show',
    { agent, key, ...(position && { before: position }) },
    { refreshMs: 1_000 },
  )
  const send: Send = (message, payload) => client().entity(agent, key).ask(message, payload)
  return (
    <Loaded query={query}>
      {({ turns, before }) => (
        <Stack>
          {(before ?? position) && (
            <Row>
              {before && <Button onClick={() => setPosition(before)}>Earlier turns</Button>}
              {position && <Button onClick={() => setPosition(undefined)}>Latest turns</Button>}
            </Row>
          )}
          {turns.length === 0 && <Empty title="No turns yet" />}
          {turns.map((turn, index) => (
            <Card key={turn.id} title={`Turn ${Number.parseInt(before ?? '0', 10) + index + 1}`}>
              <Turn turn={turn} send={send} />
            </Card>
          ))}
        </Stack>
      )}
    </Loaded>
  )
}

function Turn({ turn, send }: { turn: AgentTurn; send: Send }) {
  const { status, approval, fault = turn.waitingFor } = turn
  return (
    <Stack>
      <Row>
        <Badge tone={tones[status]}>{status}</Badge>
        <span>{formatUsd(turn.spentUsd)}</span>
      </Row>
      <ol className="agent-messages">
        <li>
          <strong>User</strong>
          <p>{turn.prompt}</p>
        </li>
        {turn.replies.map(({ text, calls, costUsd }, index) => (
          <li key={index}>
            <strong>Model</strong> {costUsd !== null && <span className="muted">{formatUsd(costUsd)}</span>}
            {text && <p>{text}</p>}
            {calls.map(({ tool, arguments: input, result, decision }, position) => (
              <div key={position}>
                <Code>{`${tool} ${input}${result === undefined ? '' : `\n→ ${result}`}`}</Code>
                {decision && (
                  <p className="muted">
                    {decision.isApproved ? 'Approved' : 'Denied'} by <UserName id={decision.by} />.{' '}
                    {decision.reason}
                  </p>
                )}
              </div>
            ))}
          </li>
        ))}
        {turn.draft && (
          <li>
            <strong>Model</strong>
            <p>{turn.draft}…</p>
          </li>
        )}
      </ol>
      {turn.isTruncated && <Notice tone="warn">The answer was cut off at the output limit.</Notice>}
      {fault && (
        <Notice tone={status === 'failed' ? 'bad' : 'warn'}>
          {fault.message}. {approval ? <code>{approval.arguments}</code> : fault.hint}
        </Notice>
      )}
      {(status === 'running' || status === 'paused') && (
        <Row>
          {approval &&
            [true, false].map((isApproved) => (
              <Button
                key={String(isApproved)}
                requires="operate"
                onClick={() => send('decide', { id: approval.id, isApproved })}
              >
                {isApproved ? 'Approve' : 'Deny'}
              </Button>
            ))}
          {status === 'paused' && !approval && (
            <Button requires="operate" onClick={() => send('retry')}>
              Retry
            </Button>
          )}
          <Button requires="operate" onClick={() => send('cancel')}>
            Cancel unfinished turns
          </Button>
        </Row>
      )}
    </Stack>
  )
}
