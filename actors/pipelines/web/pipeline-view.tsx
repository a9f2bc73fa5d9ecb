// One pipeline: its runs, definition, versions and triggers.
import { useState } from 'react'
import {
  Button,
  Card,
  Code,
  Facts,
  Field,
  Form,
  formatTime,
  Grid,
  Link,
  Loaded,
  navigate,
  Notice,
  Page,
  parseJson,
  Row,
  Stack,
  TableCard,
  Tabs,
  Warnings,
  UserName,
} from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import { Dag } from './dag.tsx'
import { PipelineEditor } from './editor.tsx'
import { RevisionCard } from './request-form.tsx'
import { RunHistory, RunPanel } from './run-view.tsx'
import { InputFiles, Results } from './result-view.tsx'
import { ScheduleForm } from './schedule-form.tsx'
import { scheduleZoneOf } from '../definition/pipeline.ts'
import type { Saved } from '../orchestration/pipeline-client.ts'
import type { ReactNode } from 'react'
import type { PipelineDetails } from '../service/pipeline-commands.ts'
import type { ProjectProps } from './project.tsx'

type DetailProps = ProjectProps & { readonly details: PipelineDetails }

export function PipelineView({ name, ...props }: ProjectProps & { name: string }): ReactNode {
  const query = useCommand<PipelineDetails>(
    'pipeline show',
    { project: props.project, name },
    { refreshMs: 2000 },
  )
  return <Loaded query={query}>{(details) => <Details details={details} {...props} />}</Loaded>
}

async function start(project: string, name: string, params?: unknown): Promise<void> {
  const { number } = await call<{ number: number }>('pipeline run', { project, name, params })
  navigate('pipelines', { project, name, run: number })
}

function Details(props: DetailProps): ReactNode {
  const { project, can, details } = props
  const { name, text, version, pipeline, lastRun, partlyLoaded } = details
  const target = { project, name }
  const actions =
    details.state === 'deleted' ? (
      <Button primary disabled={!can('editor')} onClick={() => call('pipeline restore', target)}>
        Restore
      </Button>
    ) : (
      <>
        <Button
          danger
          disabled={!can('editor')}
          confirm={`Delete ${name} and cancel its runs?`}
          onClick={() => call('pipeline delete', target)}
        >
          Delete
        </Button>
        <Button primary disabled={!can('runner')} onClick={() => start(project, name)}>
          Run now
        </Button>
      </>
    )
  const latest =
    lastRun === undefined ? (
      <Card title="No runs yet" flush>
        <Dag pipeline={pipeline} />
      </Card>
    ) : (
      <RunPanel {...target} latest={lastRun} pipeline={pipeline} can={can} />
    )
  return (
    <Page
      title={pipeline.title ?? name}
      description={pipeline.description ?? `Version ${version}`}
      actions={
        <>
          <Link page="pipelines" params={{ project }}>
            All pipelines
          </Link>
          {can('result-reader') && details.lastSuccess !== undefined && (
            <Link page="pipeline-reports" params={target}>
              The readers' page
            </Link>
          )}
          {actions}
        </>
      }
    >
      {partlyLoaded !== undefined && (
        <Notice tone="warn">
          Run {partlyLoaded} may have loaded part of its rows. It must succeed before new rows are read.
        </Notice>
      )}
      {can('editor') && <Results {...props} />}
      <Tabs
        tabs={[
          { id: 'run', title: 'Run', content: latest },
          { id: 'history', title: 'History', content: <RunHistory {...target} /> },
          {
            id: 'definition',
            title: 'Definition',
            content: can('editor') ? (
              <PipelineEditor {...target} initial={text} version={version} />
            ) : (
              <Code>{text}</Code>
            ),
          },
          { id: 'versions', title: 'Versions', content: <Versions {...props} /> },
          { id: 'triggers', title: 'Triggers', content: <Triggers {...props} /> },
          { id: 'alerts', title: 'Alerts', content: <Alerts {...props} /> },
        ]}
      />
      {can('editor') && details.state !== 'deleted' && (
        <>
          <InputFiles {...props} onChanged={() => start(project, name)} />
          <RevisionCard project={project} base={{ revise: name }} pipeline={pipeline} />
        </>
      )}
    </Page>
  )
}

function Versions({ project, can, details: { name, version: latest } }: DetailProps): ReactNode {
  const [at, setAt] = useState(latest)
  const query = useCommand<{ version: number; saved: string; author: string; message?: string }[]>(
    'pipeline versions',
    { project, name },
  )
  const shown = useCommand<PipelineDetails>('pipeline show', { project, name, at })
  const [warnings, setWarnings] = useState<Saved['warnings']>([])
  async function revert(): Promise<void> {
    const saved = await call<Saved>('pipeline save', {
      project,
      definition: shown.data?.text,
      baseVersion: latest,
      message: `Revert to version ${at}`,
    })
    setWarnings(saved.warnings)
  }
  return (
    <Grid>
      <TableCard
        label="Versions"
        rows={query}
        isSelected={({ version }) => version === at}
        columns={[
          {
            title: 'Version',
            cell: ({ version }) => <Button onClick={() => setAt(version)}>{version}</Button>,
          },
          { title: 'Saved', cell: ({ saved }) => formatTime(saved) },
          { title: 'Author', cell: ({ author }) => <UserName id={author} /> },
          { title: 'Change', cell: ({ message }) => message },
        ]}
      />
      <Card
        title={`Version ${at}`}
        actions={
          <Button
            disabled={!can('editor') || at === latest}
            success="Saved as a new version"
            onClick={revert}
          >
            Revert to this
          </Button>
        }
      >
        <Warnings texts={warnings.map(({ message }) => message)} />
        <Loaded query={shown}>{({ text }) => <Code>{text}</Code>}</Loaded>
      </Card>
    </Grid>
  )
}

function Triggers({ project, can, details }: DetailProps): ReactNode {
  const { name, state, pipeline, nextRun, hasWebhook } = details
  const [webhook, setWebhook] = useState<{ path?: string; secret?: string }>({})
  const verb = state === 'paused' ? 'Resume' : 'Pause'
  const changeWebhook = async (disable: boolean) =>
    setWebhook(await call<typeof webhook>('pipeline webhook', { project, name, disable }))
  return (
    <Grid>
      <Card
        title="Schedule"
        actions={
          <Button
            disabled={!can('runner') || !pipeline.schedule}
            onClick={() => call(`pipeline ${verb.toLowerCase()}`, { project, name })}
          >
            {verb}
          </Button>
        }
      >
        <Facts
          items={{
            Cron: pipeline.schedule?.cron ?? 'none',
            'Time zone': scheduleZoneOf(pipeline),
            'Next run': nextRun ? formatTime(nextRun) : 'none',
          }}
        />
        {can('editor') && <ScheduleForm project={project} details={details} />}
      </Card>
      <Card title="Webhook">
        <p className="muted">Another system can start a run with a secret, which is shown only once.</p>
        {webhook.secret && (
          <Code>{`curl -X POST ${location.origin}${webhook.path} \\\n  -H 'X-Webhook-Secret: ${webhook.secret}'`}</Code>
        )}
        <Row>
          <Button disabled={!can('editor')} onClick={() => changeWebhook(false)}>
            {hasWebhook ? 'Replace secret' : 'Create secret'}
          </Button>
          <Button disabled={!can('editor') || !hasWebhook} onClick={() => changeWebhook(true)}>
            Disable
          </Button>
        </Row>
      </Card>
      {can('runner') && (
        <Card title="Backfill">
          <Form
            inline
            submit="Queue runs"
            success="Queued"
            onSubmit={(dates) => call('pipeline backfill', { project, name, ...dates })}
          >
            <Field label="From" name="from" type="date" required />
            <Field label="To" name="to" type="date" required />
          </Form>
        </Card>
      )}
      {can('editor') && (
        <Card title="Cursors">
          <p className="muted">
            A source with a cursor reads only new rows. Each run is also compared with the last one.
          </p>
          <Row>
            <Button
              confirm="Forget what earlier runs have read? A sink that appends then repeats its rows, unless you empty its target."
              success="The next run reads everything"
              onClick={() => call('pipeline reset', { project, name })}
            >
              Read everything again
            </Button>
          </Row>
        </Card>
      )}
      {can('runner') && pipeline.params && (
        <Card title="Run with parameters">
          <Form<{ params: string }>
            submit="Run"
            onSubmit={({ params }) => start(project, name, parseJson(params))}
          >
            <Field
              label="Parameters"
              name="params"
              rows={4}
              defaultValue={JSON.stringify(pipeline.params, undefined, 2)}
            />
          </Form>
        </Card>
      )}
    </Grid>
  )
}

function Alerts(props: DetailProps): ReactNode {
  return (
    <Stack>
      <Recipients {...props} results={false} />
      <Recipients {...props} results />
    </Stack>
  )
}

function Recipients({ project, can, details, results }: DetailProps & { results: boolean }): ReactNode {
  const { name } = details
  const recipients = (results ? details.resultRecipients : details.recipients) ?? []
  const save = ({ to }: { to: string }) =>
    call('pipeline notify', {
      project,
      name,
      to: to.split(/[\s,;]+/).filter(Boolean),
      results,
      origin: location.origin,
    })
  return (
    <Card
      title={results ? 'Email with the result of each successful run' : 'Email about failed and unusual runs'}
    >
      {can('owner') ? (
        <Form submit={results ? 'Set readers' : 'Save'} success="Saved" onSubmit={save}>
          <Field
            label={results ? 'Readers' : 'Recipients'}
            name="to"
            defaultValue={recipients.join(', ')}
            hint="Addresses, separated by commas"
          />
        </Form>
      ) : (
        <Facts items={{ Recipients: recipients.join(', ') || 'none' }} />
      )}
    </Card>
  )
}
