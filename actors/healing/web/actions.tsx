// Lists the actions, and requests one or a new budget.
import {
  Card,
  Field,
  Form,
  Grid,
  Loaded,
  Stack,
  TableCard,
  call,
  navigate,
  parseJson,
  useCommand,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Requested } from '../commands/control.ts'

interface ActionRow {
  readonly name: string
  readonly risk: string
  readonly attempts: number
  readonly succeeded: number
}

async function request(command: string, input: object): Promise<void> {
  navigate('incidents', { id: String((await call<Requested>(command, input)).incident) })
}

export function Actions(): ReactNode {
  const query = useCommand<ActionRow[]>('healing actions', {}, { refreshMs: 5_000 })
  return (
    <Loaded query={query}>
      {(rows) => (
        <Grid>
          <TableCard
            title="Actions"
            rows={rows}
            rowKey={({ name }) => name}
            columns={[
              { title: 'Name', cell: ({ name }) => name },
              { title: 'Usual risk', cell: ({ risk }) => risk },
              { title: 'Attempts', cell: ({ attempts }) => attempts, numeric: true },
              { title: 'Succeeded', cell: ({ succeeded }) => succeeded, numeric: true },
            ]}
          />
          <Stack>
            <Card title="Request an action">
              <Form<{ action: string; args: string }>
                submit="Request"
                requires="operate"
                onSubmit={({ action, args }) => request('healing run', { action, args: parseJson(args) })}
              >
                <Field label="Action" name="action" options={rows.map(({ name }) => name)} />
                <Field
                  label="Arguments"
                  name="args"

                  hint="For restart, write { actor: 'shop/cache' }. A high-risk action waits for a vote."
                />
              </Form>
            </Card>
            <Card title="Change the budget">
              <Form<{ budget: number }>
                submit="Propose"
                requires="operate"
                onSubmit={(values) => request('healing budget', values)}
              >
                <Field label="Low-risk actions per hour" name="budget" type="number" required />
              </Form>
            </Card>
          </Stack>
        </Grid>
      )}
    </Loaded>
  )
}
