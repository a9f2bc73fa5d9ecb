// `troupe check`, `export` and `migrate` as an operator runs them.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runCli, serveInProcess } from '../../support/serve.ts'

const source = (
  isBroken: boolean,
) => `import { defineApp, defineCommand, defineEntity, defineWorkflow } from 'troupe'
const user = defineEntity('user', { state: () => ({ name: '' }), on: { set: ({ state }, name) => void (state.name = name) },
  indexVersion: 1, index: ({ name }) => ({ name: name${isBroken ? '.toUpperCase()' : ''} }) })
const seat = defineEntity('seat', { state: () => ({}), on: { hold: (self) => self.after(1e9, 'expire', 1, { durable: true }), ${isBroken ? 'release' : 'expire'}() {} } })
const cart = defineEntity('cart', { state: () => ({}), on: { add: ({ state }) => void (state.at = new Date(0)) } })
const order = defineWorkflow('order', (flow) => flow.waitFor('${isBroken ? 'paid' : 'charged'}'), { indexVersion: 1 })
const commands = ['check', 'migrate'].map((name) => defineCommand({ name, summary: 'Own.', role: 'view', run: () => 'own ' + name }))
export const app = defineApp({ name: 'shop', commands, entities: [user, seat, order, ${isBroken ? '' : 'cart'}] })`

test('check finds what a release breaks, in the folder of a running service and in a backup', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-check-test-'))
  const [good, bad, backup] = ['good.mjs', 'bad.mjs', 'backup'].map((name) => join(folder.path, name)) as [
    string,
    string,
    string,
  ]
  writeFileSync(good, source(false))
  writeFileSync(bad, source(true))
  await using service = await serveInProcess({ apps: [good] })
  const { node, data } = service
  for (const [type, key, name, payload] of [
    ['user', 'ada', 'set', null],
    ['user', 'bob', 'set', 'Bob'],
    ['seat', '1', 'hold'],
    ['cart', 'a', 'add'],
    ['order', '1', 'start'],
  ] as string[][])
    await (node.entity(node.definitions.get(type!) as never, key!) as any).ask(name, payload)
  await node.queries.query('user', { timeoutMs: 60_000 })

  const failed = await runCli(['check', '--app', bad, '--from', data])
  expect(failed.stdout.trim().split('\n').toSorted(), failed.stderr).toEqual([
    expect.stringContaining('! user   its index will be built while queries go on'),
    '✘ cart   1 of 1 have data, and this release has no durable definition for them, such as cart/a',
    '✘ order  1 of 1 open runs diverge at the signal "charged", such as order/1',
    '✘ seat   1 timers wait for the handler "expire", which this release lacks, such as seat/1',
    "✘ user   1 of 2 fail in index: Cannot read properties of null (reading 'toUpperCase') (bad.mjs:3), such as user/ada",
    '✘ user   1 of 2 have an index row that this release computes differently (raise indexVersion), such as user/bob',
  ])
  expect(failed.code).toBe(1)
  await runCli(['backup', backup, '--journal', join(data, 'journal')])
  expect(await runCli(['check', '--app', good, '--from', backup])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('✔ user   2 entities load'),
  })
  expect((await runCli(['export', 'cart', '--data', data])).stdout).toBe(
    '{"key":"a","version":1,"state":{"at":{"$date":"1970-01-01T00:00:00.000Z"}}}\n',
  )
  for (const name of ['check', 'migrate'])
    expect((await runCli([name, '--app', good, '--data', data])).stdout).toContain(`own ${name}`)
})
