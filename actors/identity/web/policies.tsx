// Edits Cedar policies.
import { Button, Card, Field, Form, Loaded, Stack, call, useCommand } from 'troupe/inspector'
import type { ReactNode } from 'react'

const example =
  'forbid (principal, action == Action::"kill", resource)\nwhen { resource.path like "bank/*" };'

export function Policies(): ReactNode {
  const policies = useCommand<{ name: string; text: string }[]>('policy list', {})
  return (
    <Stack>
      <Loaded query={policies}>
        {(rows) => rows.map((policy) => <Policy key={policy.name} {...policy} />)}
      </Loaded>
      <Card title="New policy">
        <Form
          reset
          submit="Add policy"
          success="Policy saved"
          onSubmit={(values) => call('policy set', values)}
        >
          <Field label="Name" name="name" required />
          <Field
            label="Cedar statements"
            name="policy"
            rows={5}
            placeholder={example}
            hint="A permit adds to what roles allow. A forbid overrides both."
            required
          />
        </Form>
      </Card>
    </Stack>
  )
}

function Policy({ name, text }: { name: string; text: string }): ReactNode {
  const remove = (
    <Button danger confirm={`Delete the policy "${name}"?`} onClick={() => call('policy remove', { name })}>
      Delete
    </Button>
  )
  return (
    <Card title={name} actions={remove}>
      <Form
        submit="Save"
        success="Policy saved"
        onSubmit={({ policy }) => call('policy set', { name, policy })}
      >
        <Field
          key={text}
          label={`Statements of ${name}`}
          name="policy"
          rows={4}
          defaultValue={text}
          required
        />
      </Form>
    </Card>
  )
}
