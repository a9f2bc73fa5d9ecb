// The user's latest orders, each following its checkout.
import { useEntity, useQuery } from 'troupe/react'
import { client } from './client.ts'
import { useAction } from './use-action.ts'
import type { ReactNode } from 'react'

const statusTexts: Record<string, string> = {
  queued: 'In the waiting room',
  running: 'Paying…',
  compensating: 'Releasing the seats…',
  completed: 'Paid',
  cancelled: 'Cancelled',
}

export function Orders({ org, withSeats }: { org: string; withSeats: ReadonlySet<string> }): ReactNode {
  const { value, error } = useQuery(client, 'checkout', {
    tenant: org,
    orderBy: 'startedAt',
    descending: true,
    limit: 100,
  })
  return (
    <>
      <h2>My orders</h2>
      <p role="status">{value?.rows.length === 0 ? 'None yet.' : error?.message}</p>
      <ul>
        {value?.rows.map(({ key, fields }) => (
          <li key={key}>
            <b>{fields.seats?.join(', ')}</b>
            <Progress org={org} order={key} hasSeats={withSeats.has(key)} />
          </li>
        ))}
      </ul>
    </>
  )
}

function Progress({ org, order, hasSeats }: { org: string; order: string; hasSeats: boolean }): ReactNode {
  const { value, error } = useEntity(client, 'checkout', order)
  const [run, problem] = useAction()
  if (!value) return <span>{error?.message}</span>

  const { status } = value
  if (status === 'completed' && !hasSeats) return <span>Refunded</span>
  const cancel = (): void =>
    run(client.entity('checkout', order).ask('cancel', 'by the buyer', { retry: true }))
  const refund = (): void =>
    run(client.call('order refund', { tenant: org, order }, { idempotencyKey: order, retry: true }))
  return (
    <>
      <span>{statusTexts[status] ?? value.problem ?? status}</span>
      {problem && <span role="alert">{problem}</span>}
      {(status === 'queued' || status === 'running') && <button onClick={cancel}>Cancel</button>}
      {status === 'completed' && <button onClick={refund}>Refund</button>}
    </>
  )
}
