// What the console and the inspector say about entities that are not in memory, after a restart.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'
import { wallet } from './bank-app.ts'

const apps = [fileURLToPath(new URL('./bank-app.ts', import.meta.url))]
const actor = 'wallet/ada'

test.each([0, 1])(
  'shows state, history, timers and errors without activating, with %i threads',
  async (threads) => {
    const data = mkdtempSync(join(tmpdir(), 'troupe-stored-'))
    onTestFinished(() => rmSync(data, { recursive: true }))
    await using first = await serveInProcess({ apps, data, log: { sink() {} } })
    const keys = ['ad', 'ada', 'adam', 'b é', ...Array.from({ length: 60 }, (_, index) => `k${index}`)]
    const asEve = { metadata: { caller: 'eve' } }
    await Promise.all(keys.map((key) => first.node.entity(wallet, key).ask('add', { amount: 7 }, asEve)))
    await first.node.entity(wallet, 'ada').ask('plan')
    for (const key of ['adam', 'ada', 'ada'])
      await expect(first.node.entity(wallet, key).ask('convert', undefined, asEve)).rejects.toThrow('EUR')
    const health: any = await first.call('inspector health')
    expect([health.callers[0][0], health.actors[0][0]]).toEqual(['eve', actor])
    await expect
      .poll(async () => (await first.call('inspector health')).failing, { timeout: 20_000 })
      .toEqual([{ operation: 'wallet convert', share: 1 }])
    const { slowest }: any = await first.call('inspector latency', { definition: 'wallet' })
    expect(slowest).toContainEqual(expect.objectContaining({ operation: 'wallet add', count: keys.length }))
    await first.stop()

    await using second = await serveInProcess({ apps, data, threads })
    const call = (name: string, input: object = { actor }): Promise<any> => second.call(name, input)
    expect(await call('state')).toMatchObject({ state: { balance: 7 } })
    expect(await call('info')).toMatchObject({ status: 'passivated', journal: { durableTimers: 1 } })
    expect(await call('why')).toMatchObject({ status: 'passivated' })
    await expect(call('state', { actor: 'wallet/nobody' })).rejects.toMatchObject({ code: 'actor-unknown' })
    expect(await call('inspector entity')).toMatchObject({
      pending: [{ message: 'add', payload: { amount: 1 } }],
    })
    expect(await call('inspector replay', { actor, from: 1, to: 1 })).toMatchObject([
      { message: 'add', caller: 'eve' },
    ])
    const list = (input: object) => call('inspector entities', { type: 'wallet', ...input })
    expect(await list({ prefix: 'ada' })).toMatchObject({
      rows: [{ path: actor }, { path: 'wallet/adam' }],
      next: null,
    })
    expect((await list({ prefix: 'b ' })).rows).toHaveLength(1)
    expect((await list({ after: (await list({})).next })).rows).toHaveLength(keys.length - 50)
    const logs = await call('inspector logs', { path: actor, caller: 'eve' })
    expect(logs.entries).toHaveLength(2)
    expect(logs.groups).toMatchObject([{ line: expect.stringMatching(/^bank-app.ts:\d+$/), count: 3 }])

    const trace = (input: object) =>
      Array.fromAsync(second.node.apps.get('bank').stream('trace', { actor, ...input }))
    expect(await trace({ for: 20 })).toEqual([])
    expect(await second.node.admin.actor(actor)).toBeUndefined()
    await expect.poll(() => second.node.runtime.traces.count).toBe(0)
    const steps = trace({ count: 2, for: 60_000 })
    await expect.poll(() => second.node.runtime.traces.count).toBe(1)
    await second.node.entity(wallet, 'ada').ask('add', { amount: 1 })
    expect(await steps).toMatchObject([
      { kind: 'created' },
      { kind: 'sent' },
      { message: 'add', outcome: 'handled' },
    ])

    await second.node.admin.erase(actor)
    const { entries, groups } = JSON.parse(readFileSync(join(data, 'apps/inspector/logs.json'), 'utf8'))
    expect(JSON.stringify([entries, groups]).match(/wallet\/ada\w*/g)).toSatisfy((paths) =>
      paths.every((path: string) => path === 'wallet/adam'),
    )
  },
)
