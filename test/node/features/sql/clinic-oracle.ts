// Writes the same data to the clinic's entities and to tables in PostgreSQL, and compares their answers.
import pg from 'pg'
import { expect } from 'vitest'
import { dice } from '../../../properties/patches/changes.ts'
import { withMarkedDates } from './clinic.ts'
import { dayOf, names, priceOf, statementOf } from './statements.ts'

/** A client, or a node's own calls. */
export interface Clinic {
  ask(type: string, key: string, name: string, payload?: unknown): Promise<unknown>
  call(name: string, input: object): Promise<any>
}

export async function openOracle(url: string, seed: number) {
  const peer = new pg.Client(url)
  await peer.connect()
  await peer.query(`set time zone 'UTC';
    create table customer (_key text primary key, name text, points numeric, "isActive" boolean, since timestamptz);
    create table calendar_visits (_key text, _id float8, customer text, start timestamptz, price float8)`)
  const r = dice(seed)
  const customers = new Set<string>()
  let made = 0

  /** Each write can be repeated, as a caller must after a crash. */
  async function write({ ask }: Clinic): Promise<void> {
    const known = [...customers][r(customers.size + 2)]
    if (known !== undefined && r(12) === 0) {
      customers.delete(known)
      await ask('customer', known, 'close')
      await peer.query('delete from customer where _key = $1', [known])
    } else if (r(2) === 0) {
      const key = known ?? `c${made++}`
      const state = {
        name: names[r(names.length)],
        points: BigInt(r(5)) * 2n ** 60n,
        isActive: [true, false, null][r(3)],
        since: dayOf(r),
      }
      await ask('customer', key, 'set', state)
      customers.add(key)
      await peer.query('delete from customer where _key = $1', [key])
      await peer.query('insert into customer values ($1, $2, $3, $4, $5)', [key, ...Object.values(state)])
    } else {
      const key = `d${r(8)}`
      const visits = Array.from({ length: r(12) }, () => ({
        customer: `c${r(made + 1)}`,
        start: dayOf(r),
        price: r(10) === 0 ? null : priceOf(r),
      }))
      await ask('calendar', key, 'set', { visits })
      await peer.query('delete from calendar_visits where _key = $1', [key])
      for (const [at, visit] of visits.entries())
        await peer.query('insert into calendar_visits values ($1, $2, $3, $4, $5)', [
          key,
          at,
          ...Object.values(visit),
        ])
    }
  }

  return {
    write,
    /** Makes the engine replace a calendar's rows, and changes nothing that a statement reads. */
    disturb: ({ ask }: Clinic, turn: number) =>
      ask('calendar', `d${turn % 8}`, 'set', { doctor: `dr${turn}` }),
    /** @returns the number of rows */
    async compare({ call }: Clinic): Promise<number> {
      const { text, values } = statementOf(r)
      const parts = text.split('?')
      const { rows } = await peer.query(
        parts.reduce((numbered, part, at) => `${numbered}$${at}${part}`),
        values,
      )
      // A command's result reaches a client as JSON.
      const found = JSON.stringify(await call('statement', { parts, values, marksDates: true }))
      expect(JSON.parse(found), `${text} with ${values.join()}`).toEqual(withMarkedDates(rows))
      return rows.length
    },
    [Symbol.asyncDispose]: () => peer.end(),
  }
}
