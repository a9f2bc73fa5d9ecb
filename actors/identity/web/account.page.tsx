// A user's own password, second factor and tokens.
import { Card, Form, Page, PasswordField, call, t, useSession } from 'troupe/inspector'
import { SecondFactor } from './second-factor.tsx'
import { Tokens } from './tokens.tsx'
import type { ReactNode } from 'react'

export default function AccountPage(): ReactNode {
  const { caller } = useSession()
  const isLocal = caller.kind === 'user' && !caller.id.startsWith('oidc:')
  return (
    <Page
      title={t('Account')}
      description={t('Signed in as {name}. Roles: {roles}.', {
        name: isLocal ? String(caller.attributes?.['name']) : caller.id,
        roles: caller.roles.join(', ') || t('none'),
      })}
    >
      {isLocal && (
        <Card title={t('Password')}>
          <Form
            inline
            reset
            submit={t('Change password')}
            success={t('Password changed and other tokens revoked')}
            onSubmit={(values) => call('password change', values)}
          >
            <PasswordField label={t('Current password')} name="current" />
            <PasswordField label={t('New password')} isNew />
          </Form>
        </Card>
      )}
      {isLocal && <SecondFactor />}
      <Tokens />
    </Page>
  )
}
