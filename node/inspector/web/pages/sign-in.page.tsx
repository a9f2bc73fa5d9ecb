// Signing in with a password or a token.
import { call, Card, Field, Form, Page, signIn, Tabs, useSession } from '../index.ts'
import type { ReactNode } from 'react'

async function withPassword(credentials: object): Promise<void> {
  const { token } = await call<{ token: string }>('login', credentials)
  await signIn(token)
}

export default function SignIn(): ReactNode {
  const password = (
    <Form submit="Sign in" onSubmit={withPassword}>
      <Field label="User name" name="name" autoComplete="username" required />
      <Field label="Password" name="password" type="password" autoComplete="current-password" required />
    </Form>
  )
  const token = (
    <Form<{ token: string }> submit="Sign in" onSubmit={(values) => signIn(values.token.trim())}>
      <Field
        label="API or admin token"
        name="token"
        type="password"
        autoComplete="off"
        required
        hint="You can also open the login URL that the node printed at start."
      />
    </Form>
  )
  const tabs = [
    { id: 'password', title: 'Account', content: password },
    { id: 'token', title: 'Token', content: token },
  ]
  return (
    <div className="sign-in">
      <Page title="Sign in to Troupe">
        <Card>{useSession().apps.includes('identity') ? <Tabs param="with" tabs={tabs} /> : token}</Card>
      </Page>
    </div>
  )
}
