// Direct and group chats.
import {
  Badge,
  Card,
  Empty,
  ErrorNotice,
  Field,
  Form,
  Link,
  Loaded,
  Row,
  Stack,
  call,
  formatTime,
  navigate,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { ChatMessage } from '../chat/chat-store.ts'
import type { Chat } from '../chat/messenger.ts'
import type { PeerStatus } from '../sync/sync.ts'

const polling = { refreshMs: 1_000 }

async function createGroup({ name, ...checked }: Record<string, string | boolean>): Promise<void> {
  const { id } = await call<Chat>('graph chat create', {
    name,
    member: Object.keys(checked).filter((key) => checked[key]),
  })
  navigate('graph', { tab: 'chat', chat: id })
}

export function ChatView(): ReactNode {
  return (
    <Loaded query={useCommand<Chat[]>('graph chats', {}, polling)}>
      {(chats) => <Chats chats={chats} />}
    </Loaded>
  )
}

function Chats({ chats }: { chats: Chat[] }): ReactNode {
  const [selected] = useUrlState('chat')
  const { data: peers = [] } = useCommand<PeerStatus[]>('graph devices', {}, polling)
  const chat = chats.find(({ id }) => id === selected) ?? chats[0]
  if (chat === undefined) return <Empty title="Pair a device or a contact to chat" />
  return (
    <div className="note-columns">
      <Conversation key={chat.id} chat={chat} />
      <Stack>
        <Card title="Chats">
          {chats.map(({ id, name }) => {
            const status = peers.find((peer) => peer.id === id)?.status ?? 'group'
            return (
              <Row key={id}>
                <Link page="graph" params={{ tab: 'chat', chat: id }}>
                  {name}
                </Link>
                <Badge tone={status === 'online' ? 'good' : 'neutral'}>{status}</Badge>
              </Row>
            )
          })}
        </Card>
        <Card title="New group">
          <Form submit="Create group" reset onSubmit={createGroup}>
            <Field label="Group name" name="name" required />
            {chats
              .filter(({ kind }) => kind === 'direct')
              .map(({ id, name }) => (
                <Field key={id} label={name} name={id} type="checkbox" />
              ))}
          </Form>
        </Card>
      </Stack>
    </div>
  )
}

function Conversation({ chat }: { chat: Chat }): ReactNode {
  const { data = [], error } = useCommand<ChatMessage[]>(
    'graph chat read',
    { chat: chat.id, limit: 200 },
    polling,
  )
  return (
    <Card
      title={chat.name}
      actions={chat.kind === 'group' && <span className="muted">{chat.members.join(', ')}</span>}
    >
      <ErrorNotice error={error} />
      <div className="note-messages" role="log" aria-label="Conversation" tabIndex={0}>
        <div>
          {data.map(({ number, name, text, atMs, agent }) => (
            <div key={number}>
              <strong>{name}</strong>{' '}
              <small className="muted">
                {agent && `agent ${agent} · `}
                {formatTime(atMs)}
              </small>
              <p className="note-plain" dir="auto">
                {text}
              </p>
            </div>
          ))}
        </div>
      </div>
      <Form submit="Send" reset onSubmit={({ text }) => call('graph chat send', { chat: chat.id, text })}>
        <Field label="Message" name="text" autoComplete="off" required />
      </Form>
    </Card>
  )
}
