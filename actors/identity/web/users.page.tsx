// The administrator's page for users, tokens, policies and secrets.
import { Page, Tabs } from 'troupe/inspector'
import { Policies } from './policies.tsx'
import { Secrets } from './secrets.tsx'
import { Tokens } from './tokens.tsx'
import { Users } from './users.tsx'
import type { ReactNode } from 'react'

export default function UsersPage(): ReactNode {
  return (
    <Page title="Users and access" description="Changes apply to every node of the cluster.">
      <Tabs
        tabs={[
          { id: 'users', title: 'Users', content: <Users /> },
          { id: 'tokens', title: 'Tokens', content: <Tokens /> },
          { id: 'policies', title: 'Policies', content: <Policies /> },
          { id: 'secrets', title: 'Secrets', content: <Secrets /> },
        ]}
      />
    </Page>
  )
}
