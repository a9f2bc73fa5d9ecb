// On PostgreSQL, generated statements give the answers that PostgreSQL gives on the same data, and sums are whole.
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { secret } from '../../stores/postgres/servers.ts'
import { openOracle } from './clinic-oracle.ts'
import { calendar, customer } from './clinic.ts'

const load = [new URL('clinic.ts', import.meta.url).pathname]

test.skipIf(postgresBin() === undefined)('statements agree with PostgreSQL while transfers run', async () => {
  await using server = await startPostgres()
  await using node: any = await startNode({ store: { url: server.url, secret }, threads: 1, load })
  await using oracle = await openOracle(server.url, Number(process.env['TEST_SEED'] ?? 7))
  const clinic = {
    ask: (type, key, ...message) => node.entity({ calendar, customer }[type], key).ask(...message),
    call: (name, input = {}) => node.apps.call(name, input),
  }
  await clinic.call('sql', { statement: 'select 1 from account, customer, calendar' })
  const state = { isRunning: true, transfers: 0, rows: 0 }
  const writers = [1, 2].map(async (step) => {
    for (let turn = 0; state.isRunning; turn += step, state.transfers++) {
      await clinic.call('transfer', { from: `k${turn % 5}`, to: `k${5 + (turn % 3)}` })
      await oracle.disturb(clinic, turn)
    }
  })
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(async () => void ((state.isRunning = false), await Promise.all(writers)))
  for (let round = 0; round < 12; round++) {
    for (let turn = 0; turn < 3; turn++) {
      await oracle.write(clinic)
      state.rows += await oracle.compare(clinic)
    }
    for (const read of ['balance', 'indexed balance'])
      expect(await clinic.call(read), read).toEqual([{ sum: 0 }])
  }
  expect(state.transfers).toBeGreaterThan(20)
  expect(state.rows).toBeGreaterThan(50)
})
