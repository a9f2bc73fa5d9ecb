// Edits Cedar policies.
import { Button, Card, Field, Form, Loaded, Notice, Stack, call, useCommand } from 'troupe/inspector'
import { checkName } from '../../shared/web/taken-name.tsx'
import { useState } from 'react'
import type { ReactNode } from 'react'

const example =
  'forbid (principal, action == Action::"kill", resource)\nwhen { resource.path like "bank/*" };'

export function Policies(): ReactNode {
  const policies = useCommand<{ name: string; text: string }[]>('policy list', {})
  const [warnings, setWarnings] = useState<string[]>([])
  const save = async (input: object): Promise<void> =>
    setWarnings((await call<{ warnings?: string[] }>('policy set', { ...input })).warnings ?? [])
  return (
    <Stack>
      {warnings.length > 0 && (
        <Notice tone="warn">The policy is saved, but check its names. {warnings.join(' ')}</Notice>
      )}
      <Loaded query={policies}>
        {(rows) => rows.map((policy) => <Policy key={policy.name} {...policy} save={save} />)}
      </Loaded>
      <Card title="New policy">
        <Form<{ name: string }>
          reset
          submit="Add policy"
          success="Policy saved"
          onSubmit={async (values) => save(await checkName('policy', 'policy list', values))}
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

function Policy({
  name,
  text,
  save,
}: {
  name: string
  text: string
  save: (input: object) => Promise<void>
}): ReactNode {
  const remove = (
    <Button danger confirm={`Delete the policy "${name}"?`} onClick={() => call('policy remove', { name })}>
      Delete
    </Button>
  )
  return (
    <Card title={name} actions={remove}>
      <Form submit="Save" success="Policy saved" onSubmit={({ policy }) => save({ name, policy })}>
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
