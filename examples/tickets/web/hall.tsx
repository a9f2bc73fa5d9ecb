// The live seat map, with what the others are choosing, and the wallet.
import { useState } from 'react'
import { useEntity, usePresence, useQuery } from 'troupe/react'
import { client } from './client.ts'
import { Orders } from './orders.tsx'
import { useAction } from './use-action.ts'
import type { ReactNode } from 'react'

const labels = 'ABCDEFGH'.split('').flatMap((row) => Array.from({ length: 10 }, (_, n) => `${row}${n}`))

export function Hall({ org, me, seatPrice }: { org: string; me: string; seatPrice: number }): ReactNode {
  const { value: seats, error } = useQuery(client, 'seat', { tenant: org })
  const wallet = useEntity(client, 'wallet', me).value
  const holders = new Map(seats?.rows.map(({ key, fields }) => [key.split('/')[1], fields.holder]))
  const [clicked, setClicked] = useState<string[]>([])
  const chosen = clicked.filter((label) => !holders.has(label))
  const present = usePresence(client, 'org', org, chosen).value ?? []
  const [run, problem] = useAction()
  if (seats === undefined) return <p role="status">{error?.message ?? 'Loading…'}</p>

  const wanted = new Set(present.flatMap(({ caller, data }) => (caller === me ? [] : data)))
  const stateOf = (label: string): string => {
    if (holders.has(label)) return holders.get(label) === me ? 'yours' : 'taken'
    return wanted.has(label) ? 'wanted' : 'free'
  }
  const buy = (): void => {
    // A run starts once for each key, so the retry cannot order twice.
    const key = `${org}/${encodeURIComponent(me)}/${crypto.randomUUID()}`
    run(client.entity('checkout', key).ask('start', chosen, { retry: true }))
    setClicked([])
  }
  return (
    <>
      <p>Here now: {[...new Set(present.map(({ caller }) => caller))].join(', ')}</p>
      <div className="seats">
        {labels.map((label) => (
          <button
            key={label}
            className={stateOf(label)}
            aria-label={`${label}, ${stateOf(label)}`}
            aria-pressed={chosen.includes(label)}
            disabled={holders.has(label)}
            onClick={() =>
              setClicked(
                chosen.includes(label) ? chosen.filter((other) => other !== label) : [...chosen, label],
              )
            }
          >
            {label}
          </button>
        ))}
      </div>
      <p className="row">
        <small className="yours">yours</small>
        <small className="taken">taken</small>
        <small className="wanted">somebody is choosing it</small>
      </p>
      <p className="row">
        <button disabled={chosen.length === 0} onClick={buy}>
          Buy for ${chosen.length * seatPrice}
        </button>
        {wallet && <span>Store credit: ${wallet.credit}</span>}
      </p>
      <p role="alert">{problem}</p>
      <Orders org={org} withSeats={new Set(seats.rows.map(({ fields }) => fields.order))} />
    </>
  )
}
