// Signing in with single sign-on, a password or a token.
import { useState } from 'react'
import {
  Button,
  call,
  Card,
  Code,
  Field,
  Form,
  Link,
  Page,
  signIn,
  Stack,
  t,
  Tabs,
  useCommand,
  useSession,
} from '../index.ts'
import { PasswordField } from '../components/form.tsx'
import type { ReactNode } from 'react'

function SingleSignOn(): ReactNode {
  const loginPath = useCommand<{ loginPath: string | null }>('oidc status', {}).data?.loginPath
  if (typeof loginPath !== 'string') return null
  const next = encodeURIComponent(location.pathname + location.hash)
  return <Button onClick={() => location.assign(`${loginPath}?next=${next}`)}>Use single sign-on</Button>
}

function PasswordForm(): ReactNode {
  const [needsCode, setNeedsCode] = useState(false)
  const submit = async (credentials: object): Promise<void> => {
    try {
      await signIn((await call<{ token: string }>('login', credentials)).token)
    } catch (error) {
      if ((error as { code?: string }).code !== 'auth-code-required') throw error
      setNeedsCode(true)
    }
  }
  return (
    <Form submit={t('Sign in')} onSubmit={submit}>
      <Field label={t('User name')} name="name" autoComplete="username" required />
      <PasswordField label={t('Password')} />
      {needsCode && (
        <Field
          label={t('One-time code')}
          name="code"
          autoComplete="one-time-code"
          hint={t('From your authenticator app, or a recovery code.')}
          required
        />
      )}
    </Form>
  )
}

function NoAccount(): ReactNode {
  const { apps, pages } = useSession()
  return (
    <Card title={t('No account yet?')}>
      {pages.some(({ id }) => id === 'academy-join') && (
        <Link page="academy-join">{t('Register as a pupil')}</Link>
      )}
      <p>
        {t(
          'If you run this service, open the login link in its terminal. Each start prints a new link, unless you have set an admin token.',
        )}
      </p>
      {apps.includes('identity') && (
        <>
          <p>{t('For a login that outlasts restarts, put a password in a file and create an account:')}</p>
          <Code>{'troupe user create NAME --role admin \\\n  --file FILE --data FOLDER'}</Code>
        </>
      )}
    </Card>
  )
}

export default function SignIn(): ReactNode {
  const token = (
    <Form<{ token: string }> submit={t('Sign in')} onSubmit={(values) => signIn(values.token.trim())}>
      <Field
        label={t('API or admin token')}
        name="token"
        type="password"
        autoComplete="off"
        required
        hint={t('You can also open the login URL that the node printed at start.')}
      />
    </Form>
  )
  const tabs = [
    { id: 'password', title: t('Account'), content: <PasswordForm /> },
    { id: 'token', title: t('Token'), content: token },
  ]
  const accounts = (
    <Stack>
      <SingleSignOn />
      <Tabs param="with" tabs={tabs} />
    </Stack>
  )
  return (
    <div className="sign-in">
      <Page title={t('Sign in to Troupe')}>
        <Card>{useSession().apps.includes('identity') ? accounts : token}</Card>
        <NoAccount />
      </Page>
    </div>
  )
}
