// Messages that were not handled, and their replay.
import { useState } from 'react'
import {
  ActorLink,
  Badge,
  Button,
  call,
  Dialog,
  Facts,
  Field,
  formatNumber,
  formatTime,
  JsonView,
  Page,
  toast,
  useCommand,
  useUrlState,
} from '../index.ts'
import { plural, shorten } from '../data/format.ts'
import { mapResult } from '../data/queries.ts'
import { TableCard } from '../components/table.tsx'
import type { DeadLetterList } from '../../../commands/built-in/dead-letters/dead.ts'
import type { DeadLetterView } from '../../../commands/framework/format/dead-letter-view.ts'
import type { ReactNode } from 'react'

async function replay(input: object): Promise<void> {
  const { replayed, failed = 0 } = await call<DeadLetterList>('dead', input)
  toast(
    `Replayed ${plural(replayed.length, 'message')}${failed === 0 ? '' : `; ${failed} failed again`}`,
    failed === 0 ? 'good' : 'bad',
  )
}

export default function DeadLetters(): ReactNode {
  const [path, setPath] = useUrlState('path')
  const [reason, setReason] = useUrlState('reason')
  const [opened, open] = useState<DeadLetterView>()
  const filter = { path: path || undefined, reason: reason || undefined }
  const query = useCommand<DeadLetterList>('dead', filter, { refreshMs: 3_000 })
  const { kept = 0, total = 0, reasons = {} } = query.data ?? {}
  return (
    <Page
      title="Dead letters"
      description={`Messages that were not handled: ${formatNumber(kept)} retained, ${formatNumber(total)} since the start`}
      actions={
        <Button
          disabled={kept === 0}
          confirm={`Up to ${plural(kept, 'matching message')} will be sent again. Quarantined messages and missing actors are skipped.`}
          onClick={() => replay({ ...filter, replay: 'all' })}
        >
          Replay all
        </Button>
      }
    >
      <div className="toolbar">
        <Field
          label="Actor"
          type="search"
          placeholder="A path, with its descendants"
          value={path}
          onChange={setPath}
        />
        <Field
          label="Reason"
          options={[{ value: '', label: 'All' }, ...Object.keys(reasons)]}
          value={reason}
          onChange={setReason}
        />
      </div>
      <TableCard
        label="Dead letters"
        rows={mapResult(query, ({ letters }) => letters.toReversed())}
        rowKey={({ node, id }) => `${node} ${id}`}
        empty="No dead letters"
        columns={[
          { title: 'Time', cell: ({ at }) => <time>{formatTime(at)}</time> },
          { title: 'Actor', cell: (letter) => <ActorLink path={letter.path} /> },
          { title: 'Message', cell: ({ message }) => message },
          { title: 'Reason', cell: (letter) => <Badge tone="bad">{letter.reason}</Badge> },
          {
            title: 'Payload',
            cell: ({ payload }) => <code>{shorten(JSON.stringify(payload), 60)}</code>,
          },
          {
            title: '',
            numeric: true,
            cell: (letter) => (
              <>
                <Button onClick={() => open(letter)}>Details</Button>{' '}
                <Button
                  confirm={`"${letter.message}" will be sent to ${letter.path} again.`}
                  onClick={() => replay({ replay: String(letter.id), node: letter.node })}
                >
                  Replay
                </Button>{' '}
                {letter.isStored && (
                  <Button
                    confirm={`"${letter.message}" to ${letter.path} will be deleted for good.`}
                    onClick={() => call('dead discard', { id: letter.id })}
                  >
                    Discard
                  </Button>
                )}
              </>
            ),
          },
        ]}
      />
      {opened && (
        <Dialog title={`Message "${opened.message}"`} onClose={() => open(undefined)}>
          <Facts
            items={{
              To: opened.path,
              From: opened.from || undefined,
              Node: opened.node,
              Reason: opened.fault || opened.reason,
            }}
          />
          <JsonView value={opened.payload} />
        </Dialog>
      )}
    </Page>
  )
}
