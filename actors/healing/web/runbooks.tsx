// Lists, shows, adds and removes runbooks.
import {
  Button,
  Card,
  Code,
  Dialog,
  Field,
  Form,
  Grid,
  Link,
  Loaded,
  TableCard,
  call,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { checkName, ReplaceField } from '../../shared/web/taken-name.tsx'
import type { ReactNode } from 'react'
import type { Runbook } from '../knowledge/store.ts'

export function Runbooks(): ReactNode {
  const [selected, select] = useUrlState('runbook')
  const list = useCommand<Omit<Runbook, 'text'>[]>('healing runbook ls', {})
  const shown = useCommand<Runbook>('healing runbook show', selected === '' ? null : { name: selected })
  return (
    <Grid>
      <TableCard
        title="Runbooks"
        rows={list}
        rowKey={({ name }) => name}
        empty="No runbooks yet"
        columns={[
          {
            title: 'Name',
            cell: ({ name }) => (
              <Link page="incidents" params={{ tab: 'runbooks', runbook: name }}>
                {name}
              </Link>
            ),
          },
          { title: 'Title', cell: ({ title }) => title },
          {
            title: 'Actions',
            cell: ({ name }) => (
              <Button
                danger
                requires="operate"
                confirm={`Remove ${name}?`}
                onClick={() => call('healing runbook remove', { name })}
              >
                Remove
              </Button>
            ),
          },
        ]}
      />
      <Card title="Add a runbook">
        <Form<{ name: string; file: string }>
          submit="Save"
          requires="operate"
          success="Saved"
          reset
          onSubmit={async (values) =>
            call('healing runbook add', await checkName('runbook', 'healing runbook ls', values))
          }
        >
          <Field label="Name" name="name" required />
          <Field label="Text" name="file" rows={8} required />
          <ReplaceField kind="runbook" />
        </Form>
      </Card>
      {selected !== '' && (
        <Dialog title={selected} onClose={() => select('')}>
          <Loaded query={shown}>{({ text }) => <Code>{text}</Code>}</Loaded>
        </Dialog>
      )}
    </Grid>
  )
}
