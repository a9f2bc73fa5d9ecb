// The user's organizations and their members.
import { useState } from 'react'
import { useEntity, useRead } from 'troupe/react'
import { client } from './client.ts'
import { Hall } from './hall.tsx'
import { Login } from './login.tsx'
import { useAction } from './use-action.ts'
import type { ReactNode } from 'react'

export function Shop(): ReactNode {
  const { value: names, status, error } = useRead(client, 'org list', {})
  const [chosen, setChosen] = useState('')
  const [run, problem] = useAction()
  if (error?.code === 'auth-required') return <Login />
  if (names === undefined) return <p role="status">{error?.message ?? 'Loading…'}</p>

  const org = names.includes(chosen) ? chosen : names[0]
  const found = async (name: string): Promise<void> => {
    await client.entity('org', name).ask('found')
    setChosen(name)
  }
  return (
    <>
      <nav className="row">
        {names.map((name) => (
          <button key={name} aria-pressed={name === org} onClick={() => setChosen(name)}>
            {name}
          </button>
        ))}
        <NameForm
          label="New organization"
          action="Create"
          pattern="[a-z0-9\-]{1,40}"
          title="Lower-case letters, digits and hyphens"
          submit={found}
        />
        <button onClick={() => run(client.logout())}>Log out</button>
      </nav>
      <p role="alert">{status === 'live' ? problem : 'Reconnecting…'}</p>
      {org === undefined ? (
        <p>Create an organization, or ask an owner to invite you.</p>
      ) : (
        <Organization key={org} org={org} />
      )}
    </>
  )
}

function Organization({ org }: { org: string }): ReactNode {
  const { value, error } = useEntity(client, 'org', org)
  const [run, problem] = useAction()
  if (value === undefined) return <p role="status">{error?.message ?? 'Loading…'}</p>

  const { members, me, seatPrice } = value
  const isOwner = members[0] === me
  const entity = client.entity('org', org)
  return (
    <>
      <Hall org={org} me={me} seatPrice={seatPrice} />
      <h2>Members</h2>
      <ul>
        {members.map((member) => (
          <li key={member}>
            <span>{member === me ? `${me} (you)` : member}</span>
            {isOwner && member !== me && (
              <button onClick={() => run(entity.ask('remove', member))}>Remove</button>
            )}
          </li>
        ))}
      </ul>
      {isOwner && (
        <NameForm label="User name" action="Invite" submit={(name) => entity.ask('invite', name)} />
      )}
      <p role="alert">{problem}</p>
    </>
  )
}

interface NameFormProps {
  label: string
  action: string
  pattern?: string
  title?: string
  submit: (name: string) => Promise<unknown>
}

function NameForm({ label, action, submit, ...rules }: NameFormProps): ReactNode {
  const [name, setName] = useState('')
  const [run, problem] = useAction()
  return (
    <form
      className="row"
      onSubmit={(event) => {
        event.preventDefault()
        run(submit(name.trim()).then(() => setName('')))
      }}
    >
      <input
        required
        aria-label={label}
        placeholder={label}
        value={name}
        onChange={({ target }) => setName(target.value)}
        {...rules}
      />
      <button>{action}</button>
      {problem && <span role="alert">{problem}</span>}
    </form>
  )
}
