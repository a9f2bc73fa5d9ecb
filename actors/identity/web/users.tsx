// Lists, creates and edits users.
import {
  Badge,
  Button,
  Card,
  Dialog,
  Field,
  Form,
  Link,
  PasswordField,
  Row,
  Stack,
  TableCard,
  call,
  formatTime,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Column } from 'troupe/inspector'
import type { UserRow } from '../commands/user-commands.ts'

const shownMax = 500

const columns: Column<UserRow>[] = [
  {
    title: 'Name',
    sortBy: ({ name }) => name,
    cell: ({ name }) => <UserLink name={name} />,
  },
  { title: 'ID', cell: ({ id, name }) => (id === name ? '' : id) },
  {
    title: 'Person',
    cell: ({ profile }) => [profile?.name, profile?.email ?? profile?.userName].filter(Boolean).join(', '),
  },
  { title: 'Roles', cell: ({ roles }) => roles.join(', ') || 'none' },
  {
    title: 'Status',
    cell({ ban, groupRoles }) {
      if (ban !== null) return <Badge tone="bad">banned</Badge>
      return groupRoles?.length === 0 ? <Badge>no group</Badge> : <Badge tone="good">active</Badge>
    },
  },
  { title: 'Created', cell: ({ createdAt }) => formatTime(createdAt) },
]

function UserLink({ name }: { name: string }): ReactNode {
  const [search] = useUrlState('search')
  return (
    <Link page="users" params={{ user: name, ...(search !== '' && { search }) }}>
      {name}
    </Link>
  )
}

export function Users(): ReactNode {
  const [search, setSearch] = useUrlState('search')
  const users = useCommand<UserRow[]>(
    'user list',
    { limit: shownMax, ...(search !== '' && { search }) },
    { refreshMs: 10_000 },
  )
  const roles = useCommand<{ name: string }[]>('role list', {}).data?.map(({ name }) => name) ?? []
  const [selected, select] = useUrlState('user')
  const user = users.data?.find(({ name }) => name === selected)
  return (
    <Stack>
      <Card title="New user">
        <Form
          inline
          reset
          submit="Create user"
          success="User created"
          onSubmit={(values) => call('user create', { ...values, role: [values['role']] })}
        >
          <Field label="Name" name="name" autoComplete="off" required />
          <PasswordField label="Password" isNew />
          <Field label="Role" name="role" options={roles} />
        </Form>
      </Card>
      <Form inline submit="Search" onSubmit={(values) => setSearch(values['search'] ?? '')}>
        <Field label="Find a user" name="search" type="search" defaultValue={search} />
      </Form>
      {users.data?.length === shownMax && (
        <p>These are the {shownMax} oldest accounts. Search to find others.</p>
      )}
      <TableCard
        label="Users"
        rows={users}
        columns={columns}
        empty={search === '' ? 'No users yet' : 'No user matches'}
      />
      {user && (
        <Dialog title={user.name} onClose={() => select('')}>
          <EditUser user={user} roles={roles} />
        </Dialog>
      )}
    </Stack>
  )
}

function EditUser({ user, roles }: { user: UserRow; roles: string[] }): ReactNode {
  const run = (command: string, input: object = {}) => call(`user ${command}`, { name: user.name, ...input })
  return (
    <Stack>
      {user.subjects && (
        <p>
          Signs in through the provider as {user.subjects.join(', ')}. Roles from groups:{' '}
          {(user.groupRoles ?? []).join(', ') || 'none'}.
        </p>
      )}
      <Row>
        {user.roles
          .filter((role) => user.groupRoles?.includes(role) !== true)
          .map((role) => (
            <Button
              key={role}
              danger={role === 'admin'}
              confirm={
                role === 'admin'
                  ? `${user.name} will no longer be an administrator. If no other is left, only the service's own token can grant that role again.`
                  : undefined
              }
              onClick={() => run('revoke', { role })}
            >
              Revoke {role}
            </Button>
          ))}
      </Row>
      <Form
        inline
        submit="Grant"
        onSubmit={({ role, project }) => run('grant', { role: project ? `${role}@${project}` : role })}
      >
        <Field label="Role" name="role" options={roles} />
        <Field label="Project" name="project" placeholder="all projects" />
      </Form>
      {user.subjects === undefined && (
        <Form
          inline
          reset
          submit="Reset password"
          success="Password reset"
          onSubmit={(values) => run('password', values)}
        >
          <PasswordField label="New password" isNew />
        </Form>
      )}
      {user.ban === null ? (
        <Form inline submit="Ban" onSubmit={(values) => run('ban', values)}>
          <Field label="Reason for a ban" name="reason" required />
        </Form>
      ) : (
        <Row>
          <span>Banned: {user.ban}</span>
          <Button onClick={() => run('unban')}>Lift ban</Button>
        </Row>
      )}
      <Row>
        <Button
          danger
          confirm={`Delete ${user.name} with their tokens and any academy avatars and credits?`}
          onClick={() => run('remove')}
        >
          Delete user
        </Button>
      </Row>
    </Stack>
  )
}
