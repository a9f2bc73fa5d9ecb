// The entity sink against direct keyed asks, and the cost of a run after 100 changes as the entities grow tenfold.
import { join } from 'node:path'
import { defineApp, defineEntity, startService } from 'troupe'
import { connect } from 'troupe/client'
import { runTasks, scale, scratch, timeMs } from './support.ts'
import type { Report } from '../standalone.ts'

const order = defineEntity('order', {
  state: () => ({ total: 0 }),
  on: { add: ({ state }, { amount }: { amount: number }) => (state.total += amount) },
})

export async function entityRuns(report: Report): Promise<void> {
  for (const count of [1e5 * scale, 1e6 * scale]) {
    using folder = scratch()
    await using service = await startService({
      apps: [defineApp({ name: 'shop', entities: [order] })],
      data: join(folder.path, 'data'),
      http: { listen: '127.0.0.1:0' },
      threads: 0,
    })
    const { url, token } = service
    using client = connect(url, { token })
    function askAll(size: number): Promise<unknown> {
      let next = 0
      return Promise.all(
        Array.from({ length: 64 }, async () => {
          while (next < size)
            await client
              .entity('order', `a${next++}`)
              .ask('add', { amount: 1 }, { idempotencyKey: crypto.randomUUID(), retry: true })
        }),
      )
    }
    const read = { connector: 'entities', url, token, type: 'order' }
    const half = count / 2
    const loads = {
      'keyed asks of a client': () => askAll(half),
      sink: () =>
        runTasks(folder.path, {
          rows: { sql: `SELECT range AS id, 1 AS amount FROM range(${half})` },
          send: { inputs: ['rows'], write: { ...read, message: 'add', entityKey: 'id' } },
        }),
    }
    for (const [peer, load] of Object.entries(loads))
      report({ peer, metric: `${half} messages`, value: await timeMs(load), unit: 'ms' })
    const copy = (): Promise<unknown> =>
      runTasks(folder.path, {
        a: { read },
        b: { inputs: ['a'], write: { path: 'w.duckdb', table: 't', mode: 'upsert', key: ['_key'] } },
      })
    await copy()
    await askAll(100)
    report({
      peer: `${count} entities`,
      metric: 'a run after 100 changes',
      value: await timeMs(copy),
      unit: 'ms',
    })
  }
}
