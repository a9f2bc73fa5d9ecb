// Forms for the passphrase and the recovery code.
import { Card, Code, Dialog, Field, Form, Grid, PasswordField, call } from 'troupe/inspector'
import { earlierBackupsWarning } from '../keys/warnings.ts'
import type { ReactNode } from 'react'

interface KeyProps {
  readonly onCode: (recoveryCode: string) => void
}

export function Unlock({ onCode }: KeyProps): ReactNode {
  return (
    <Grid>
      <Card title="The graph is locked">
        <Form submit="Unlock" requires="admin" onSubmit={(values) => call('graph unlock', values)}>
          <Field label="Passphrase" name="passphrase" type="password" required />
        </Form>
      </Card>
      <Card title="Forgotten passphrase">
        <PassphraseForm command="graph recover" onCode={onCode}>
          <Field label="Recovery code" name="code" autoComplete="off" required />
        </PassphraseForm>
      </Card>
    </Grid>
  )
}

export function PassphraseForm({
  command,
  onCode,
  children,
}: KeyProps & { command: string; children: ReactNode }): ReactNode {
  return (
    <Form
      submit="Set passphrase"
      requires="admin"
      reset
      onSubmit={async (values) =>
        onCode((await call<{ recoveryCode: string }>(command, values)).recoveryCode)
      }
    >
      {children}
      <PasswordField label="New passphrase" name="passphrase" isNew />
    </Form>
  )
}

export function RecoveryCode({ code, onClose }: { code: string; onClose: () => void }): ReactNode {
  return (
    <Dialog title="Your recovery code" onClose={onClose}>
      <p>Keep it away from this device. It is shown once and replaces any earlier code.</p>
      <Code>{code}</Code>
      <p>{earlierBackupsWarning}</p>
    </Dialog>
  )
}
