// Enrols and removes the user's own TOTP second factor.
import { useState } from 'react'
import { Card, Dialog, Field, Form, Loaded, PasswordField, call, t, useCommand } from 'troupe/inspector'
import type { ReactNode } from 'react'

export function SecondFactor(): ReactNode {
  const status = useCommand<{ isEnabled: boolean }>('totp status', {})
  const [secret, setSecret] = useState<string>()
  const [codes, setCodes] = useState<string[]>()
  const enroll = async (values: object) =>
    setSecret((await call<{ secret: string }>('totp enroll', values)).secret)
  const confirm = async (values: Record<string, unknown>) => {
    setCodes(
      (await call<{ recoveryCodes: string[] }>('totp confirm', { code: values['code'] })).recoveryCodes,
    )
    setSecret(undefined)
  }
  const password = <PasswordField label={t('Your password')} />
  const code = <Field label={t('One-time code')} name="code" autoComplete="one-time-code" required />
  return (
    <Card title={t('Second factor')}>
      <Loaded query={status}>
        {({ isEnabled }) =>
          isEnabled ? (
            <Form
              key="remove"
              inline
              reset
              submit={t('Remove second factor')}
              onSubmit={(values) => call('totp disable', values)}
            >
              {password}
              {code}
            </Form>
          ) : (
            <Form key="add" inline reset submit={t('Add authenticator app')} onSubmit={enroll}>
              {password}
            </Form>
          )
        }
      </Loaded>
      {secret !== undefined && (
        <Dialog title={t('Add authenticator app')} onClose={() => setSecret(undefined)}>
          <Form submit={t('Confirm')} onSubmit={confirm}>
            <Field
              label={t('Setup key')}
              hint={t('Enter it in the app, then type the code that it shows.')}
              value={secret}
              readOnly
            />
            {code}
          </Form>
        </Dialog>
      )}
      {codes !== undefined && (
        <Dialog title={t('Second factor added')} onClose={() => setCodes(undefined)}>
          <Field
            label={t('Recovery codes')}
            hint={t('Each works once instead of a one-time code. They are not shown again.')}
            rows={10}
            value={codes.join('\n')}
            readOnly
          />
        </Dialog>
      )}
    </Card>
  )
}
