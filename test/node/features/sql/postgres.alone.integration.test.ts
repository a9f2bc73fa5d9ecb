// On PostgreSQL, generated statements give the answers that PostgreSQL gives on the same data, and sums are whole.
import pg from 'pg'
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { dice } from '../../../properties/patches/changes.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { secret } from '../../stores/postgres/servers.ts'
import { account, calendar, customer } from './clinic.ts'

const load = [new URL('clinic.ts', import.meta.url).pathname]

test.skipIf(postgresBin() === undefined)('statements agree with PostgreSQL while transfers run', async () => {
  await using server = await startPostgres()
  await using node = await startNode({ store: { url: server.url, secret }, threads: 1, load })
  const peer = new pg.Client(server.url)
  await peer.connect()
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(() => peer.end())
  await peer.query(`create table customer (_key text collate "C" primary key, name text collate "C");
    create table calendar_visits (_key text collate "C", customer text collate "C", start timestamptz, price float8)`)
  const call = (name: string, input = {}): Promise<any> => (node.apps as any).call(name, input)
  const r = dice(7)
  const pick = (...texts: string[]): string => texts[r(texts.length)] as string
  await call('sql', { statement: 'select 1 from account, customer, calendar' })
  const state = { isRunning: true, transfers: 0 }
  const transfers = [1, 2].map(async (step) => {
    for (let turn = 0; state.isRunning; turn += step, state.transfers++) {
      const refs = [turn % 5, 5 + (turn % 3)].map((key) => node.entity(account, `k${key}`))
      await node.transact(refs, async (from: any, to: any) => [
        await from.ask('add', -5),
        await to.ask('add', 5),
      ])
    }
  })
  cleanup.defer(async () => void ((state.isRunning = false), await Promise.all(transfers)))
  for (let round = 0; round < 12; round++) {
    const [key, name, day] = [`c${r(6)}`, pick('Ada', 'Bo', 'Zoë', "O'Neil", ''), `d${r(3)}`]
    const visit = { customer: `c${r(7)}`, start: new Date(r(400) * 86_400_000), price: r(400) / 4 }
    await node.entity(customer, key).ask('set', { name })
    await node.entity(calendar, day).ask('book', visit)
    await peer.query('insert into customer values ($1, $2) on conflict (_key) do update set name = $2', [
      key,
      name,
    ])
    await peer.query('insert into calendar_visits values ($1, $2, $3, $4)', [day, ...Object.values(visit)])
    const text = `select ${pick('c.name', 'v._key', 'extract(year from v.start)::int')} as one,
      ${pick('sum(v.price)', 'count(c._key)::int', 'max(v.start)', 'min(c.name)')} as two
      from calendar_visits v ${pick('', 'left', 'full')} join customer c on c._key = v.customer
      where ${pick('true', `v.price > ${r(100)}`, "c.name like '%o%'")} group by 1 order by 1 nulls last`
    expect(await call('statement', { parts: [text] }), text).toEqual((await peer.query(text)).rows)
    for (const read of ['balance', 'indexed balance']) expect(await call(read), read).toEqual([{ sum: 0 }])
  }
  expect(state.transfers).toBeGreaterThan(20)
})
