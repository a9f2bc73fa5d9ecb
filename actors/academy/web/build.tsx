// Edits a developer's entities, and publishes to and copies from the library.
import { useState } from 'react'
import {
  Button,
  Card,
  Editor,
  Field,
  Form,
  Grid,
  Row,
  TableCard,
  Warnings,
  call,
  mapResult,
  t,
  useCommand,
  useSession,
} from 'troupe/inspector'
import { saveNamed } from './save-new.ts'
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
  const [opened, setOpened] = useState<Pick<typeof draft, 'name' | 'shared'>>()
  const save = async () => {
    const isOpened = opened?.name === draft.name && opened.shared === draft.shared
    await saveNamed('academy entity put', draft, draft.name, isOpened)
    setOpened(draft)
  }
  const edit = async ({ id, type, owner }: Listed) => {
    const place = { name: id.replace(/^.*\//, ''), shared: owner === '' }
    setOpened(place)
    setDraft({
      ...place,
      type,
      file: pretty(await call('academy entity show', { id })),
    })
  }
  const actions = (row: Listed) => (
    <Row>
      <Button disabled={row.owner !== '' && row.owner !== caller.id} onClick={() => edit(row)}>
        {t('Edit')}
      </Button>
      <Button
        requires="developer"
        success={t('Published')}
        onClick={() => call('academy library publish', { id: row.id })}
      >
        {t('Publish')}
      </Button>
      <Button
        danger
        confirm={t('Remove {id}?', { id: row.id })}
        onClick={() => call('academy entity remove', { id: row.id })}
      >
        {t('Remove')}
      </Button>
    </Row>
  )
  return (
    <>
      <Warnings texts={problems.data} />
      <Grid min={460}>
        <Card title={t('Editor')}>
          <Form submit={t('Save entity')} success={t('Saved')} onSubmit={save}>
            <div className="toolbar">
              <Field
                label={t('Type')}
                options={Object.keys(templates)}
                value={draft.type}
                onChange={(type) => changeType(type as EntityType)}
              />
              <Field
                label={t('Entity name')}
                value={draft.name}
                onChange={(name) => change({ name })}
                required
              />
              {can('admin') && (
                <Field
                  label={t('Shared')}
                  type="checkbox"
                  checked={draft.shared}
                  onChange={(value) => change({ shared: value === 'true' })}
                />
              )}
            </div>
            <Editor
              label={t('Entity JSON')}
              value={draft.file}
              onChange={(file) => change({ file })}
              height={240}
            />
          </Form>
        </Card>
        <TableCard
          title={t('Your entities')}
          label={t('Entities')}
          rows={mapResult(entities, (rows) =>
            rows.filter(({ owner }) => owner === caller.id || can('admin')),
          )}
          rowKey={(row) => row.id}
          empty={t('No entities yet')}
          columns={[
            { title: t('ID'), cell: (row) => row.id },
            { title: t('Type'), cell: (row) => row.type },
            { title: t('Actions'), cell: actions },
          ]}
        />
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
      <Button success={t('Copied')} onClick={() => call('academy library copy', { id })}>
        {t('Copy')}
      </Button>
      {(owner === caller.id || can('admin')) && (
        <Button
          danger
          confirm={t('Unpublish {id}?', { id })}
          onClick={() => call('academy library unpublish', { id })}
        >
          {t('Unpublish')}
        </Button>
      )}
    </Row>
  )
  return (
    <TableCard
      title={t('Common library')}
      label={t('Library')}
      rows={library}
      rowKey={(row) => row.id}
      empty={t('Nothing is published yet')}
      columns={[
        { title: t('Version'), cell: (row) => row.id },
        { title: t('Type'), cell: (row) => row.type },
        { title: t('Description'), cell: (row) => row.description },
        { title: t('Actions'), cell: actions },
      ]}
    />
  )
}
