// The parts of a request to the pipeline agents: its sources, what the model may see, and the form for a revision.
import { useState } from 'react'
import { createPortal } from 'react-dom'
import { Button, Card, Field, Form, navigate, useSession } from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import { ConnectionDialog } from './connection-dialog.tsx'
import { useFiles } from './files.tsx'
import { useSourceChoices } from './source-choices.tsx'
import type { Pipeline } from '../definition/pipeline.ts'
import type { ReactNode } from 'react'

export async function startRequest(project: string, input: object): Promise<void> {
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions()
  const { id } = await call<{ id: string }>('agents start', {
    project,
    full: true,
    strict: true,
    timeZone,
    ...input,
  })
  navigate('agents', { project, id })
}

export function SourcePicker({
  project,
  chosen,
  onChange,
}: {
  project: string
  chosen: readonly string[]
  onChange: (sources: string[]) => void
}): ReactNode {
  const files = useFiles(project).data?.files ?? []
  const connections = useCommand<{ name: string }[]>('connector list', { project }).data ?? []
  const projects = useCommand<{ name: string; roles: string[] }[]>('pipeline project list', {}).data ?? []
  const isOwner = projects.some(({ name, roles }) => name === project && roles.includes('pipeline-owner'))
  const [isAdding, setAdding] = useState(false)
  const names = [
    ...new Set([
      ...connections.map(({ name }) => name),
      ...files.map(({ path }) => path).toSorted(),
      ...chosen,
    ]),
  ]
  return (
    <div role="group" aria-label="Sources">
      <span className="muted">
        {names.length === 0 ? 'The project has no files or connections yet' : 'Sources'}
      </span>
      <div style={{ maxHeight: 240, overflowY: 'auto' }}>
        {names.map((name) => (
          <Field
            key={name}
            type="checkbox"
            label={name}
            checked={chosen.includes(name)}
            onChange={(value) =>
              onChange(value === 'true' ? [...chosen, name] : chosen.filter((other) => other !== name))
            }
          />
        ))}
      </div>
      {isOwner && <Button onClick={() => setAdding(true)}>Add a file at a URL</Button>}
      {isAdding &&
        createPortal(
          // React passes events up through a portal, and the request's form must not be submitted.
          <div onSubmit={(event) => event.stopPropagation()}>
            <ConnectionDialog
              project={project}
              connection={{ name: '', connector: 'http-file', options: {} }}
              onSaved={(name) => onChange([...new Set([...chosen, name])])}
              onClose={() => setAdding(false)}
            />
          </div>,
          document.body,
        )}
    </div>
  )
}

export function ExploreField({ isChecked = false }: { isChecked?: boolean | undefined }): ReactNode {
  return (
    <Field
      type="checkbox"
      name="explore"
      defaultChecked={isChecked}
      label="Send values from my tables to the model's provider"
      hint="Sample rows, up to 25 values per column, and the results of the model's queries. Hidden columns and detected personal data are masked, but detection misses many names."
    />
  )
}

/** `base` names a pipeline (`revise`) or a request (`draft`). With `repair`, the number of a run, no words are needed. */
export function RevisionCard({
  project,
  base,
  explores,
  pipeline,
}: {
  project: string
  base: { revise?: string; draft?: string; repair?: number }
  explores?: boolean | undefined
  pipeline: Pipeline | undefined
}): ReactNode {
  const [sources, setSources] = useState<string[]>([])
  const [isOpen, setOpen] = useState(false)
  const reads = Object.entries(pipeline?.tasks ?? {}).flatMap(([task, { read }]) =>
    read ? [[task, read] as const] : [],
  )
  const choices = useSourceChoices(project, sources, Object.fromEntries(reads))
  if (!useSession().apps.includes('agents')) return null
  const isRepair = base.repair !== undefined
  return (
    <Card title={isRepair ? 'Repair' : 'Revise in words'}>
      <Form
        submit={isRepair ? 'Suggest a repair' : 'Revise'}
        onSubmit={async (values) =>
          startRequest(project, {
            request: `Repair run ${base.repair}`,
            ...values,
            ...base,
            sources: await choices.sources(),
          })
        }
      >
        {!isRepair && <Field label="What should change?" name="request" rows={2} required />}
        <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
          <summary>Add sources or hide columns</summary>
          <SourcePicker project={project} chosen={sources} onChange={setSources} />
          {isOpen && choices.fields}
        </details>
        <ExploreField isChecked={explores} />
      </Form>
    </Card>
  )
}
