// Edits a definition, with validation while typing and a dry run. An unsaved draft survives navigation.
import { useEffect, useState } from 'react'
import {
  Button,
  Card,
  Editor,
  ErrorNotice,
  Field,
  Form,
  navigate,
  Notice,
  Stack,
  Tabs,
} from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import { forPage } from './hints.ts'
import { formatIssue } from '../definition/pipeline.ts'
import { Dag } from './dag.tsx'
import { RowsTable } from './rows-table.tsx'
import type { ReactNode } from 'react'
import type { DryRun } from '../execution/dry-run.ts'
import type { Validation } from '../execution/validate.ts'
import type { Saved } from '../orchestration/pipeline-client.ts'

interface Draft {
  readonly text: string
  readonly baseVersion: number
}

export function PipelineEditor({
  project,
  name,
  initial,
  version,
}: {
  project: string
  name: string
  initial: string
  version: number
}): ReactNode {
  const storageKey = `pipeline-draft/${project}/${name}`
  const [draft, setDraft] = useState(
    () => JSON.parse(sessionStorage.getItem(storageKey) ?? 'null') as Draft | null,
  )
  const { text, baseVersion } = draft ?? { text: initial, baseVersion: version }
  const [settled, setSettled] = useState(text)
  const [dryRun, setDryRun] = useState<DryRun>()
  const { data: validation, error } = useCommand<Validation>('pipeline validate', {
    project,
    definition: settled,
  })
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), 800)
    return () => clearTimeout(timer)
  }, [text])

  function change(next: Draft | null): void {
    sessionStorage.setItem(storageKey, JSON.stringify(next))
    setDraft(next)
    setDryRun(undefined)
  }
  async function save({ message }: { message: string }): Promise<void> {
    const wanted = (await import('yaml')).parseDocument(text).get('name')
    const isNew = wanted !== name || baseVersion === 0
    if (
      isNew &&
      (await call<{ name: string }[]>('pipeline list', { project })).some((other) => other.name === wanted)
    )
      throw new Error(
        `There is already a pipeline "${String(wanted)}". Choose another name, or edit that pipeline.`,
      )
    const saved = await call<Saved>('pipeline save', {
      project,
      definition: text,
      baseVersion: isNew ? 0 : baseVersion,
      strict: true,
      message: message || undefined,
    })
    change(null)
    navigate('pipelines', { project, name: saved.name })
  }
  const actions = (
    <>
      <Button disabled={draft === null} confirm="Discard your changes?" onClick={() => change(null)}>
        Discard changes
      </Button>
      <Button
        onClick={async () =>
          setDryRun(await call<DryRun>('pipeline dry-run', { project, definition: text, limit: 20 }))
        }
      >
        Dry run
      </Button>
    </>
  )
  return (
    <Stack>
      <Card title="Definition" actions={actions}>
        <Editor
          label="Definition"
          language="yaml"
          height={380}
          value={text}
          onChange={(next) => change(next === initial ? null : { text: next, baseVersion })}
        />
        <ErrorNotice error={error} />
        {validation?.issues.map((issue) => (
          <Notice key={formatIssue(issue)} tone={issue.severity === 'error' ? 'bad' : 'warn'}>
            {forPage(formatIssue(issue))}
          </Notice>
        ))}
        {validation?.isValid === true && settled === text && (
          <Notice tone="good">The pipeline is valid.</Notice>
        )}
        <Form inline submit="Save version" success="Saved" onSubmit={save}>
          <Field label="What has changed" name="message" />
        </Form>
      </Card>
      {dryRun && <DryRunResult result={dryRun} />}
      {validation?.pipeline && (
        <Card title="Tasks" flush>
          <Dag pipeline={validation.pipeline} issues={validation.issues} />
        </Card>
      )}
    </Stack>
  )
}

function DryRunResult({ result }: { result: DryRun }): ReactNode {
  const failed = result.tasks.find(({ fault }) => fault !== undefined)
  return (
    <Card title="Sample rows; nothing was written">
      {failed && (
        <Notice tone="bad">
          {failed.name}: {failed.fault?.message}
        </Notice>
      )}
      <Tabs
        param="sample"
        tabs={result.tasks.map((task) => ({
          id: task.name,
          title: task.name,
          content: <RowsTable label={`Sample of ${task.name}`} preview={task} />,
        }))}
      />
    </Card>
  )
}
