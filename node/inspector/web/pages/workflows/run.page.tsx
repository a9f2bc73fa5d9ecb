// One workflow run: its steps on a time axis, its values and errors, and its actions.
import { useState } from 'react'
import {
  ActorLink,
  Link,
  call,
  Card,
  Facts,
  Field,
  Form,
  formatDuration,
  formatTime,
  Grid,
  JsonView,
  Loaded,
  Notice,
  Page,
  parseJson,
  useCommand,
  useUrlState,
} from '../../index.ts'
import { plural } from '../../data/format.ts'
import { readablePath } from '../../../../commands/framework/format/readable-path.ts'
import { RunActions, RunStatus, toneOf } from './run-parts.tsx'
import { EndStep, RunDecision } from './run-decision.tsx'
import { HeldNotice } from '../held-notice.tsx'
import type { ShownRun } from '../../../../commands/built-in/workflows/actions.ts'
import { LogsOf } from '../../entity/log-entries.tsx'
import { CallerLink } from '../../entity/caller-link.tsx'
import type { Query } from '../../data/queries.ts'
import type { ReactNode } from 'react'
import type { RunDetails, StepDetails } from '../../../../features/workflows/types.ts'

/** From this time on, the page offers to end a running attempt. */
const hangingAfterMs = 10_000

/** A run may have thousands. */
const stepsShown = 200
const endedStatuses: ReadonlySet<string> = new Set(['completed', 'failed', 'cancelled'])

export default function Run(): ReactNode {
  const [path] = useUrlState('path')
  const query = useRun(path)
  const status = query.data && shownStatus(query.data)
  return (
    <Page
      title={readablePath(path)}
      description={status && <RunStatus status={status} />}
      actions={
        status && <RunActions status={status} selection={{ run: path }} hidden={hiddenActions(query.data)} />
      }
    >
      <HeldNotice />
      <Loaded query={query}>{(run) => <Details path={path} run={run} />}</Loaded>
      <LogsOf path={path} />
    </Page>
  )
}

/** The actions that would change nothing. A decision has a form of its own. */
function hiddenActions(run: ShownRun | undefined): string[] {
  const isUndoing = run?.fault?.code === 'compensation-failed'
  return [
    ...(run?.decision === undefined ? [] : ['retry', 'resume']),
    ...(run?.isCancelled === true || isUndoing ? ['cancel'] : []),
    ...(run?.isCancelled === true && run.status === 'failed' && !isUndoing ? ['retry'] : []),
  ]
}

/** Each read replays the run's records, so an ended or unknown run is read seldom. */
function useRun(path: string): Query<ShownRun> {
  const [refreshMs, setRefreshMs] = useState(1_000)
  const query = useCommand<ShownRun>('workflow show', { run: path }, { refreshMs })
  const { data, error } = query
  const isUnknown = error !== undefined && 'code' in error && error.code === 'workflow-unknown'
  const wantedMs = isUnknown || endedStatuses.has(data?.status ?? '') ? 30_000 : 1_000
  if (wantedMs !== refreshMs) setRefreshMs(wantedMs)
  return query
}

function Details({ path, run }: { path: string; run: ShownRun }): ReactNode {
  const { fault, steps, startedMs, endedMs, signals } = run
  const isActive = !endedStatuses.has(run.status)
  const shown = steps.slice(-stepsShown)
  const axis = { fromMs: shown[0]?.startedMs ?? startedMs ?? 0, toMs: endedMs ?? Date.now() }
  const stack = fault?.details?.['stack']
  const act = (name: string, input: object): Promise<unknown> =>
    call(`workflow ${name}`, { run: path, ...input })
  const hanging = [
    ...new Set(
      run.steps.flatMap(({ name, status, targets, tries }) =>
        status === 'running' &&
        targets === undefined &&
        (tries.at(-1)?.startedMs ?? 0) < Date.now() - hangingAfterMs
          ? name
          : [],
      ),
    ),
  ]
  return (
    <>
      {fault && (
        <Notice tone={run.status === 'cancelled' ? 'neutral' : 'bad'}>
          <div>{fault.message}</div>
          <div>
            {run.decision === undefined ? fault.hint : 'The run waits for your decision below.'}{' '}
            <code>{fault.code}</code>
          </div>
          {Array.isArray(stack) && <pre>{stack.join('\n')}</pre>}
        </Notice>
      )}
      {hanging.length > 0 && <EndStep run={path} steps={hanging} />}
      {run.decision && (
        <RunDecision
          key={run.decision.idempotencyKey}
          run={path}
          decision={run.decision}
          isCancelled={run.isCancelled === true}
        />
      )}
      <Card title={steps.length > stepsShown ? `The last ${stepsShown} of ${steps.length} steps` : 'Steps'}>
        {startedMs !== undefined && (
          <div className="run-step muted">
            <span />
            <span className="run-axis">
              <time>{formatTime(axis.fromMs)}</time>
              <span>{formatDuration(Math.max(0, axis.toMs - axis.fromMs))} later</span>
            </span>
          </div>
        )}
        {shown.map((step, index) => (
          <Step key={steps.length - shown.length + index} step={step} axis={axis} />
        ))}
      </Card>
      <Grid>
        <Card title="Run">
          <Facts
            items={{
              Started: startedMs && formatTime(startedMs),
              'Started by': run.startedBy && <CallerLink caller={run.startedBy} />,
              Parent: run.parent && (
                <Link page="run" params={{ path: run.parent.path }}>
                  {readablePath(run.parent.path)}
                </Link>
              ),
              Cancelled: run.isCancelled === true && run.status !== 'cancelled' ? 'yes' : undefined,
              Ended: endedMs && formatTime(endedMs),
              'Continued as new': run.generation === 0 ? undefined : plural(run.generation, 'time'),
              'Stored signals': signals.length === 0 ? undefined : signals.map(({ name }) => name).join(', '),
              Input: run.input === undefined ? undefined : <JsonView value={run.input} />,
              Result: run.result === undefined ? undefined : <JsonView value={run.result} />,
            }}
          />
        </Card>
        {isActive && (
          <Card title="Signal">
            <Form<{ name: string; payload: string }>
              submit="Send signal"
              requires="operate"
              success="The signal is stored"
              onSubmit={({ name, payload }) =>
                act('signal', { name, payload: payload === '' ? undefined : parseJson(payload) })
              }
            >
              <Field label="Name" name="name" required />
              <Field label="Payload" name="payload" hint="JSON, optional" />
            </Form>
          </Card>
        )}
      </Grid>
    </>
  )
}

function Step({ step, axis }: { step: StepDetails; axis: { fromMs: number; toMs: number } }): ReactNode {
  const { name, kind, status, attempts, tries, startedMs, endedMs, result } = step
  const error = errorOf(step)
  const share = (ms: number): number =>
    Math.min(100, Math.max(0, (100 * (ms - axis.fromMs)) / Math.max(1, axis.toMs - axis.fromMs)))
  const bar = (fromMs: number, toMs: number | undefined, tone: string, key: number): ReactNode => (
    <i
      key={key}
      className={`tone-${tone}`}
      style={{ left: `${share(fromMs)}%`, width: `${share(toMs ?? axis.toMs) - share(fromMs)}%` }}
    />
  )
  return (
    <details open={error !== undefined}>
      <summary className="run-step">
        <span>
          <strong>{kind === 'compensation' ? `undo ${name}` : name}</strong>{' '}
          <RunStatus status={error !== undefined && status !== 'failed' ? 'failing' : status} />
        </span>
        <span className="run-bars" aria-hidden>
          {startedMs !== undefined && bar(startedMs, endedMs, 'neutral', -1)}
          {tries.map((one, index) =>
            bar(
              one.startedMs,
              one.endedMs,
              one.error === undefined ? toneOf(one.endedMs ? 'completed' : 'running') : 'bad',
              index,
            ),
          )}
        </span>
      </summary>
      <Facts
        items={{
          'Waits for': waitOf(step),
          With: step.targets?.map((target) => (
            <div key={target}>
              <ActorLink path={target} />
            </div>
          )),
          Attempts: attempts || undefined,
          Took: startedMs && endedMs && formatDuration(endedMs - startedMs),
          Error: error,
          'Earlier errors': tries.some((one) => one.error !== undefined && one.error !== error)
            ? tries.map(
                (one, index) =>
                  one.error && <div key={index}>{`${formatTime(one.startedMs)} ${one.error}`}</div>,
              )
            : undefined,
          Result: result === undefined ? undefined : <JsonView value={result} />,
        }}
      />
    </details>
  )
}

function errorOf({ status, fault, tries }: StepDetails): string | undefined {
  if (status === 'completed' || status === 'cancelled') return undefined
  return fault?.message ?? tries.findLast((one) => one.endedMs !== undefined)?.error
}

function waitOf({ status, kind, name, queue, dueMs }: StepDetails): string | undefined {
  if (status !== 'waiting') return undefined
  if (queue !== undefined) return `a slot of the queue ${queue.split('/')[0]}`
  const time = dueMs === undefined ? undefined : formatTime(dueMs)
  if (kind === 'signal') return `the signal ${name}${time === undefined ? '' : `, until ${time}`}`
  return time === undefined
    ? 'an operator'
    : `${kind === 'sleep' ? 'the end of the sleep' : 'the next attempt'}, at ${time}`
}

function shownStatus({ status, steps, fault }: RunDetails): string {
  const isFailing =
    fault !== undefined || steps.some((step) => step.status !== 'failed' && errorOf(step) !== undefined)
  return status === 'running' && isFailing ? 'failing' : status
}
