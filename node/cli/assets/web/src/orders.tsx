import { startTransition, useOptimistic, useState } from 'react'
import { useEntity, usePendingWrites, usePresence } from 'troupe/react'
import { client } from './client.ts'
import { Login } from './login.tsx'
import { useAction } from './use-action.ts'
import type { ReactNode } from 'react'

/** Each write takes effect once and in order, also if the connection drops. */
const retry = { retry: true }

export function Orders({ name }: { readonly name: string }): ReactNode {
  const { value, status, error, caughtUp } = useEntity(client, 'list', name)
  const present = usePresence(client, 'list', name).value ?? []
  const isSaving = usePendingWrites(client) > 0
  // React applies this again to each new value, so it sets a result. A toggle or a sum would count twice.
  const [orders, showMark] = useOptimistic(
    value?.orders ?? [],
    (all, change: { id: number; isDone: boolean }) =>
      all.map((one) => (one.id === change.id ? { ...one, ...change } : one)),
  )
  const [item, setItem] = useState('')
  const [run, problem] = useAction()
  const list = client.entity('list', name)

  if (error?.code === 'auth-required') return <Login />
  if (value === undefined) return <p role="status">{error?.message ?? 'Loading…'}</p>

  const order = async (): Promise<void> => {
    setItem('')
    try {
      await list.ask('order', item, retry)
    } catch (failure) {
      setItem((typed) => typed || item)
      throw failure
    }
  }
  const mark = (id: number, isDone: boolean): void =>
    startTransition(async () => {
      showMark({ id, isDone })
      const saving = list.ask('mark', { id, isDone }, retry).then(caughtUp)
      run(saving)
      await Promise.allSettled([saving])
    })
  return (
    <>
      <p role="status">
        {status === 'live'
          ? `Here now: ${[...new Set(present.map(({ caller }) => caller))].join(', ')}`
          : 'Reconnecting…'}
      </p>
      <form
        className="row"
        onSubmit={(event) => {
          event.preventDefault()
          run(order())
        }}
      >
        <input
          required
          aria-label="Item"
          placeholder="What do we need?"
          maxLength={200}
          value={item}
          onChange={({ target }) => setItem(target.value)}
        />
        <button>Order</button>
      </form>
      <p role="alert">{problem}</p>
      <ul>
        {orders.map(({ id, item: text, by, isDone }) => (
          <li key={id}>
            <label>
              <input type="checkbox" checked={isDone} onChange={() => mark(id, !isDone)} />
              <span>{text}</span>
            </label>
            <small>{by}</small>
          </li>
        ))}
      </ul>
      <div className="row">
        <button onClick={() => run(list.ask('clear', undefined, retry))}>Clear done</button>
        <button onClick={() => run(client.logout())}>Log out {value.me}</button>
      </div>
      {isSaving && <p>Saving…</p>}
    </>
  )
}
