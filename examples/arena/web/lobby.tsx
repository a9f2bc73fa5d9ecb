// Lists the matches that have players, after a login.
import { useState } from 'react'
import { useQuery } from 'troupe/react'
import { client } from './client.ts'
import type { ReactNode } from 'react'

export function Lobby({ onJoin }: { onJoin: (name: string) => void }): ReactNode {
  const { value, error } = useQuery(client, 'match', { where: { playing: { gt: 0 } }, limit: 20 })
  if (error?.code === 'auth-required') return <Login />
  if (value === undefined) return <p role="status">{error?.message ?? 'Loading…'}</p>
  return (
    <>
      <form action={(form) => onJoin(form.get('match') as string)}>
        <label>
          New match <input name="match" required maxLength={30} />
        </label>
        <button>Start</button>
      </form>
      <ul>
        {value.rows.map(({ key, fields }) => (
          <li key={key}>
            <button onClick={() => onJoin(key)}>Join {key}</button> {fields.playing} playing
          </li>
        ))}
      </ul>
    </>
  )
}

function Login(): ReactNode {
  const [problem, setProblem] = useState('')
  const logIn = async (form: FormData, register: boolean): Promise<void> => {
    await client
      .login(form.get('name') as string, form.get('password') as string, { register })
      .catch((error: unknown) => setProblem((error as Error).message))
  }
  return (
    <form action={(form) => logIn(form, false)}>
      <label>
        Name <input name="name" required autoComplete="username" />
      </label>
      <label>
        Password <input name="password" type="password" required autoComplete="current-password" />
      </label>
      <button>Log in</button>
      <button formAction={(form) => logIn(form, true)}>Create account</button>
      <p role="alert">{problem}</p>
    </form>
  )
}
