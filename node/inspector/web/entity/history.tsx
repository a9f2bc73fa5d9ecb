// A durable actor's changes, each with its time, message, caller and difference.
import { useState } from 'react'
import {
  Button,
  call,
  toast,
  Card,
  Empty,
  ErrorNotice,
  Field,
  formatTime,
  JsonView,
  Link,
  Loaded,
  Loading,
  Notice,
  useCommand,
  useUrlState,
} from '../index.ts'
import { shorten } from '../data/format.ts'
import { useThrottled } from '../data/throttle.ts'
import { isTruncated, stateChanges } from './state-changes.ts'
import { CallerLink } from './caller-link.tsx'
import { TableCard } from '../components/table.tsx'
import type { ReactNode } from 'react'
import type { JournalActor } from '../../../commands/built-in/journal/ls.ts'
import type { ReplayStep } from '../../../commands/built-in/journal/replay.ts'

const pageRecords = 20
/** Records of timers and transactions lie between those that change the state, so the one before a page may be far back. */
const earlierRecords = 60
const changesShown = 4
const eventColumn = { title: 'Event', cell: ({ event }: ReplayStep): string => event ?? 'state saved' }

export function History({ actor }: { actor: string }): ReactNode {
  const query = useCommand<JournalActor[]>('inspector journal', { glob: actor }, { refreshMs: 5_000 })
  return (
    <Loaded query={query}>
      {([head]) =>
        head?.path === actor ? (
          <Records head={head} onChanged={query.refresh} />
        ) : (
          <Empty title="This actor has no records" />
        )
      }
    </Loaded>
  )
}

function Records({ head, onChanged }: { head: JournalActor; onChanged: () => void }): ReactNode {
  const { path: actor, firstSeq, seq: lastSeq } = head
  const [wanted, select] = useUrlState('at')
  const at = Math.max(firstSeq, Math.min(lastSeq, Math.trunc(Number(wanted)) || lastSeq))
  // Pages are counted from a fixed record while one is selected, so that new writes do not shift them.
  const [baseSeq, setBaseSeq] = useState(lastSeq)
  if (wanted === '' && baseSeq !== lastSeq) setBaseSeq(lastSeq)
  const pageEnd = Math.min(lastSeq, baseSeq - Math.floor((baseSeq - at) / pageRecords) * pageRecords)
  const pageStart = Math.max(firstSeq, pageEnd - pageRecords + 1)
  const to = useThrottled(pageEnd, 200)
  const from = Math.max(firstSeq, to - pageRecords - earlierRecords)
  const {
    data: records = [],
    error,
    isLoading,
  } = useCommand<ReplayStep[]>('inspector replay', { actor, from, to })
  const step = records.findLast(({ seq }) => seq <= at)
  const rows = Array.from(records, (record, index) => ({ ...record, before: records[index - 1] })).filter(
    ({ seq }) => seq > to - pageRecords || seq === step?.seq,
  )
  return (
    <>
      {firstSeq > 1 && (
        <Notice>
          Earlier records are no longer kept. An entity without events keeps only its last change, unless the
          service runs with <code>--history-keep</code>.
        </Notice>
      )}
      <Field
        label={`Record ${at} of ${lastSeq}`}
        type="range"
        min={firstSeq}
        max={lastSeq}
        value={at}
        onChange={select}
      />
      <div className="row">
        <Button disabled={pageStart === firstSeq} onClick={() => select(String(pageStart - 1))}>
          Older
        </Button>
        <Button
          disabled={pageEnd === lastSeq}
          onClick={() => select(pageEnd + pageRecords < lastSeq ? String(pageEnd + pageRecords) : '')}
        >
          Newer
        </Button>
        <span className="muted">
          Showing records {pageStart} to {pageEnd}, except those that did not change the state.
        </span>
      </div>
      <ErrorNotice error={error} />
      {isLoading ? (
        <Loading />
      ) : (
        <>
          <TableCard
            title="Changes"
            rows={rows.toReversed()}
            isSelected={({ seq }) => seq === step?.seq}
            empty="No changes in this range"
            columns={[
              {
                title: 'Record',
                cell: ({ seq }) => (
                  <Link page="journal" params={{ actor, at: seq }}>
                    {seq}
                  </Link>
                ),
              },
              { title: 'Time', cell: (record) => <time>{formatTime(record.at)}</time> },
              { title: 'Message', cell: ({ message }) => message },
              {
                title: 'Caller',
                cell: ({ caller }) =>
                  caller === null ? (
                    <span className="muted">the app or its console</span>
                  ) : (
                    caller && <CallerLink caller={caller} />
                  ),
              },
              ...(rows.some(({ event }) => event) ? [eventColumn] : []),
              {
                title: 'Difference',
                cell: ({ before, state }) => <Difference before={before} state={state} />,
              },
            ]}
          />
          <Card title={`State after record ${step?.seq ?? at}`}>
            {step ? <JsonView value={step.state} /> : <Empty title="This record does not change the state" />}
            {step !== undefined && step.seq < lastSeq && (
              <RevertButton
                actor={actor}
                seq={step.seq}
                onReverted={() => {
                  select('')
                  onChanged()
                }}
              />
            )}
            {step?.payload !== undefined && (
              <>
                <h3>Event “{step.event}”</h3>
                <JsonView value={step.payload} />
              </>
            )}
          </Card>
        </>
      )}
    </>
  )
}

function RevertButton({
  actor,
  seq,
  onReverted,
}: {
  actor: string
  seq: number
  onReverted: () => void
}): ReactNode {
  const { data } = useCommand<{ readonly revertible: readonly string[] }>('inspector indexes')
  const [type = '', ...key] = actor.split('/')
  if (key.length !== 1 || data?.revertible.includes(type) !== true) return undefined
  const revert = async (): Promise<void> => {
    const { changed } = await call<{ changed: number }>('revert', { actor, at: String(seq) })
    toast(changed === 0 ? 'It already has this state' : `It has the state of record ${seq} again`)
    onReverted()
  }
  return (
    <div className="row">
      <Button
        danger
        requires="admin"
        confirm={`${actor} gets the state after record ${seq}. Its timers and the messages that it has sent stay as they are.`}
        onClick={revert}
      >
        Revert to this state
      </Button>
    </div>
  )
}

function Difference({ before, state }: { before: ReplayStep | undefined; state: unknown }): ReactNode {
  if (before === undefined) return <span className="muted">no earlier state to compare with</span>
  const changes = stateChanges(before.state, state)
  return (
    <>
      {changes.slice(0, changesShown).map((change) => (
        <div key={change}>
          <code>{shorten(change, 80)}</code>
        </div>
      ))}
      {changes.length > changesShown && (
        <span className="muted">and {changes.length - changesShown} more</span>
      )}
      {[before.state, state].some(isTruncated) && (
        <div className="muted">The state is too large to compare in full.</div>
      )}
    </>
  )
}
