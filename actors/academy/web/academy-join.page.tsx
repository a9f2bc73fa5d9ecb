// Self-registration.
import { useEffect } from 'react'
import {
  Card,
  Field,
  Form,
  Link,
  Page,
  PasswordField,
  call,
  navigate,
  signIn,
  t,
  useSession,
  useUrlState,
} from 'troupe/inspector'
import { JoinClass, keepInvitation, keptInvitation } from './classes/join-class.tsx'
import type { ReactNode } from 'react'

async function register({ name, password, code }: Record<string, string>): Promise<void> {
  const { token } = await call<{ token: string }>('academy register', {
    name,
    password,
    code: code === '' ? undefined : code,
  })
  keepInvitation('')
  await signIn(token)
  navigate('academy')
}

export default function Join(): ReactNode {
  const { caller, can } = useSession()
  const [linked] = useUrlState('code')
  const isGuest = caller.kind === 'anonymous'
  // The way back from the sign-in page has no code.
  const code = linked === '' && isGuest ? keptInvitation() : linked
  useEffect(() => {
    if (isGuest) keepInvitation(code)
  }, [isGuest, code])
  return (
    <Page
      title={t('Join the academy')}
      description={t('Learn to program by writing an avatar that explores, talks and trades.')}
    >
      <Card title={t('Your account')}>
        {can('player') ? (
          <>
            <p>
              {t('You are signed in as {name}.', { name: caller.id })}{' '}
              <Link page="academy">{t('Open the academy')}</Link>
            </p>
            <JoinClass code={code} />
          </>
        ) : (
          <Form inline submit={t('Register')} onSubmit={register}>
            <Field label={t('User name')} name="name" autoComplete="username" required />
            <PasswordField label={t('Password')} isNew />
            <Field
              label={t('Join code, if you have one')}
              name="code"
              defaultValue={code}
              autoComplete="off"
            />
          </Form>
        )}
        {!can('player') && (
          <p>
            {t('Have you been here before?')} <Link page="sign-in">{t('Sign in')}</Link>
          </p>
        )}
      </Card>
    </Page>
  )
}
