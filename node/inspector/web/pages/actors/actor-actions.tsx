// Operator actions on one actor: send, suspend, restart and move.
import { useState } from 'react'
import {
  Button,
  call,
  Card,
  Dialog,
  Field,
  Form,
  formatDuration,
  JsonView,
  Loaded,
  Notice,
  toast,
  useCommand,
} from '../../index.ts'
import { plural } from '../../data/format.ts'
import { useFeed } from '../../data/queries.ts'
import { PayloadFields, payloadOf } from '../../entity/payload-fields.tsx'
import type { Schema } from '../../entity/payload-fields.tsx'
import type { ActorStatistics } from '../../../../commands/admin/statistics/statistics.ts'
import type { AskResult } from '../../../../commands/built-in/actors/ask.ts'
import type { ClusterView } from '../../../cluster-monitor.ts'
import type { Info } from '../../../../commands/built-in/actors/inspect/info.ts'
import type { Moved } from '../../../../commands/built-in/placement/move-result.ts'
import type { ReactNode } from 'react'

export function ActorActions({ info: { path: actor, status, journal, entity } }: { info: Info }): ReactNode {
  const [isMoving, setMoving] = useState(false)
  const isSuspended = status === 'suspended'
  return (
    <>
      <Button requires="operate" onClick={() => call(isSuspended ? 'resume' : 'suspend', { actor })}>
        {isSuspended ? 'Resume' : 'Suspend'}
      </Button>
      <Button
        requires="operate"
        success={`Restarted ${actor}`}
        onClick={() => call('restart', { actor })}
        confirm={`${actor} keeps its mailbox and ${journal ? 'recovers its state from the journal' : 'loses any state that is not in the journal'}.`}
      >
        Restart
      </Button>
      <Button
        requires="operate"
        success={`Killed ${actor}`}
        onClick={() => call('kill', { actor })}
        confirm={`${actor} fails at once, and its supervisor decides whether it restarts. The message in progress becomes a dead letter.`}
      >
        Kill
      </Button>
      <Button primary requires="operate" onClick={() => setMoving(true)}>
        Move
      </Button>
      {isMoving && <MoveDialog actor={actor} isEntity={Boolean(entity)} onClose={() => setMoving(false)} />}
    </>
  )
}

function MoveDialog({
  actor,
  isEntity,
  onClose,
}: {
  actor: string
  isEntity: boolean
  onClose: () => void
}): ReactNode {
  const cluster = useFeed<ClusterView>('inspector cluster')
  const place = useCommand<ActorStatistics>('inspector actor', { actor })
  const form = (current: ActorStatistics, view: ClusterView): ReactNode => {
    const options = destinations(current, view)
    if (options.length === 0) return <Notice>There is no other node or thread to move to.</Notice>
    const move = async ({ to }: { to: string }): Promise<void> => {
      const moved = await call<Moved>('move', { actor: current.root, to })
      const what = moved.shard === undefined ? plural(moved.actors, 'actor') : `shard ${moved.shard.number}`
      const pause = moved.pausedMs === null ? '' : `, paused for ${formatDuration(moved.pausedMs)}`
      toast(`Moved ${what} to ${moved.toNode ?? `thread ${to}`}${pause}`)
      onClose()
    }
    return (
      <Form submit="Move" onSubmit={move}>
        <p>
          The root <strong>{current.root}</strong> moves with its descendants, state, mailboxes and timers.
        </p>
        {isEntity && <p>An entity takes the other entities of its shard along to another node.</p>}
        <Field label="Destination" name="to" options={options} />
      </Form>
    )
  }
  return (
    <Dialog title="Move actor" onClose={onClose}>
      <Loaded query={place}>
        {(current) => <Loaded query={cluster}>{(view) => form(current, view)}</Loaded>}
      </Loaded>
    </Dialog>
  )
}

function destinations(
  { node, thread }: ActorStatistics,
  { nodes }: ClusterView,
): { value: string; label: string }[] {
  const threads = nodes.find(({ name }) => name === node)?.statistics?.threads ?? []
  return [
    ...nodes
      .filter(({ name, status }) => name !== node && status === 'up')
      .map(({ name }) => ({ value: name, label: `Node ${name}` })),
    ...threads
      .filter(({ slot, isDedicated }) => slot !== thread && isDedicated !== true)
      .map(({ slot }) => ({ value: String(slot), label: `Thread ${slot} of ${node}` })),
  ]
}

export function SendMessage({ info }: { info: Info }): ReactNode {
  const [result, setResult] = useState<AskResult & { sent: string }>()
  const [message = '', setMessage] = useState(info.messages[0])
  const { data: schema = {} } = useCommand<Schema>(
    'inspector schema',
    message === '' ? null : { definition: info.definition, message },
  )
  const send = async ({ mode, ...values }: { mode: string }): Promise<void> => {
    setResult(undefined)
    const response = await call<AskResult>(mode, {
      actor: info.path,
      message,
      payload: payloadOf(schema, values),
    })
    if (mode === 'ask') setResult({ ...response, sent: message })
    else toast(`Sent ${message}`)
  }
  return (
    <Card title="Send a message">
      <Form submit="Send" requires="operate" disabled={info.messages.length === 0} onSubmit={send}>
        <div className="toolbar">
          <Field label="Message" options={info.messages} value={message} onChange={setMessage} />
          <Field
            label="Delivery"
            name="mode"
            options={[
              { value: 'ask', label: 'Ask and wait for the reply' },
              { value: 'tell', label: 'Tell' },
            ]}
          />
        </div>
        <PayloadFields schema={schema} />
      </Form>
      {result?.sent === message && (
        <>
          <span className="muted" role="status">
            Replied in {formatDuration(result.tookMs)}
          </span>
          <JsonView value={result.reply} />
        </>
      )}
    </Card>
  )
}
