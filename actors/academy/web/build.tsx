// Edits a developer's entities, and publishes to and copies from the library.
import { useState } from 'react'
import {
  Button,
  Card,
  Editor,
  Field,
  Form,
  Grid,
  Loaded,
  Notice,
  Row,
  Table,
  call,
  useCommand,
  useSession,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Entity, EntityType } from '../world/records.ts'

type Listed = Pick<Entity, 'id' | 'type' | 'owner'> & { description?: string }

const live = { refreshMs: 3_000 }
const pretty = (value: unknown) => JSON.stringify(value, undefined, 2)
const templates: Record<EntityType, string> = {
  location: pretty({ name: 'Garden', description: 'A quiet place.', exits: { out: 'plaza' } }),
  npc: pretty({
    name: 'gardener',
    description: 'Busy with a rake.',
    location: 'workshop',
    greeting: 'Good day!',
  }),
  item: pretty({ name: 'rose', description: 'Mind the thorns.', location: 'workshop', count: 3 }),
}

export function Build(): ReactNode {
  const { caller, can } = useSession()
  const [draft, setDraft] = useState({
    type: 'location' as EntityType,
    name: '',
    file: templates.location,
    shared: false,
  })
  const entities = useCommand<Listed[]>('academy entity list', {}, live)
  const problems = useCommand<string[]>('academy entity problems', {}, live)
  const change = (changes: Partial<typeof draft>) => setDraft((last) => ({ ...last, ...changes }))
  const changeType = (type: EntityType) =>
    change({ type, file: draft.file === templates[draft.type] ? templates[type] : draft.file })
  const edit = async ({ id, type, owner }: Listed) =>
    setDraft({
      type,
      name: id.replace(/^.*\//, ''),
      file: pretty(await call('academy entity show', { id })),
      shared: owner === '',
    })
  const actions = (row: Listed) => (
    <Row>
      <Button disabled={row.owner !== '' && row.owner !== caller.id} onClick={() => edit(row)}>
        Edit
      </Button>
      <Button success="Published" onClick={() => call('academy library publish', { id: row.id })}>
        Publish
      </Button>
      <Button
        danger
        confirm={`Remove ${row.id}?`}
        onClick={() => call('academy entity remove', { id: row.id })}
      >
        Remove
      </Button>
    </Row>
  )
  return (
    <>
      {problems.data?.map((problem) => (
        <Notice key={problem} tone="warn">
          {problem}
        </Notice>
      ))}
      <Grid min={460}>
        <Card title="Editor">
          <Form submit="Save entity" success="Saved" onSubmit={() => call('academy entity put', draft)}>
            <div className="toolbar">
              <Field
                label="Type"
                options={Object.keys(templates)}
                value={draft.type}
                onChange={(type) => changeType(type as EntityType)}
              />
              <Field label="Entity name" value={draft.name} onChange={(name) => change({ name })} required />
              {can('admin') && (
                <Field
                  label="Shared"
                  type="checkbox"
                  checked={draft.shared}
                  onChange={(value) => change({ shared: value === 'true' })}
                />
              )}
            </div>
            <Editor
              label="Entity JSON"
              value={draft.file}
              onChange={(file) => change({ file })}
              height={240}
            />
          </Form>
        </Card>
        <Card title="Your entities" flush>
          <Loaded query={entities}>
            {(rows) => (
              <Table
                label="Entities"
                rows={rows.filter(({ owner }) => owner === caller.id || can('admin'))}
                rowKey={(row) => row.id}
                empty="No entities yet"
                columns={[
                  { title: 'ID', cell: (row) => row.id },
                  { title: 'Type', cell: (row) => row.type },
                  { title: 'Actions', cell: actions },
                ]}
              />
            )}
          </Loaded>
        </Card>
      </Grid>
      <Library />
    </>
  )
}

function Library(): ReactNode {
  const { caller, can } = useSession()
  const library = useCommand<Listed[]>('academy library list', {}, live)
  const actions = ({ id, owner }: Listed) => (
    <Row>
      <Button success="Copied" onClick={() => call('academy library copy', { id })}>
        Copy
      </Button>
      {(owner === caller.id || can('admin')) && (
        <Button danger confirm={`Unpublish ${id}?`} onClick={() => call('academy library unpublish', { id })}>
          Unpublish
        </Button>
      )}
    </Row>
  )
  return (
    <Card title="Common library" flush>
      <Loaded query={library}>
        {(rows) => (
          <Table
            label="Library"
            rows={rows}
            rowKey={(row) => row.id}
            empty="Nothing is published yet"
            columns={[
              { title: 'Version', cell: (row) => row.id },
              { title: 'Type', cell: (row) => row.type },
              { title: 'Description', cell: (row) => row.description },
              { title: 'Actions', cell: actions },
            ]}
          />
        )}
      </Loaded>
    </Card>
  )
}
