// A node that holds its work has no effect but those of an operator's messages, and the next start runs everything once.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { expect, onTestFinished, test, vi } from 'vitest'
import { LocalTrust, passphraseFileIn } from '../../../../node/cluster/local/local-trust.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { runCli, serveInProcess } from '../../../support/serve.ts'
import { freshUrl, secret } from '../../stores/postgres/servers.ts'

const appFile = join(import.meta.dirname, 'shop-app.ts')
const patiently = { timeout: 30_000 }
const storedEffects = ['charge ada', 'charge backfill', 'mail ada', 'reminder old of customer/ada']

/** Leaves a stopped service with a due step, timer and message, and a run that waits for a queue. */
async function stoppedShop(options = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-hold-'))
  const [data, file] = [join(folder, 'data'), join(folder, 'effects')]
  onTestFinished(() => (vi.unstubAllEnvs(), rmSync(folder, { recursive: true, force: true })))
  vi.stubEnv('SHOP_EFFECTS', file)
  writeFileSync(file, '')
  const effects = () => readFileSync(file, 'utf8').split('\n').filter(Boolean).toSorted()
  const serve = (more = {}) => serveInProcess({ apps: [appFile], data, log: false, ...options, ...more })
  {
    await using first = await serve()
    const client = first.client()
    await client.entity('customer', 'ada').ask('visit')
    await client.entity('customer', 'ada').ask('write', 'ada')
    await client.entity('checkout', 'first').ask('start')
    await expect.poll(effects, patiently).toContain('greet first')
    await client.entity('checkout', 'second').ask('start')
    await client.entity('customer', 'ada').ask('remindIn', ['old', 4_000])
    await client.entity('renewal', 'ada').ask('start', 4_000)
  }
  expect(effects().filter((line) => line !== 'poll')).toEqual(['greet first'])
  await sleep(4_000)
  writeFileSync(file, '')
  vi.stubEnv('SHOP_IS_OPEN', 'yes')
  return { data, effects, serve, backup: { to: join(folder, 'backup') } }
}

async function checkHolding({ effects, serve }) {
  {
    await using held = await serve({ holdWork: true })
    const [operator, user] = [held.client(), held.client('ada')]
    expect(await user.entity('customer', 'ada').ask('visits')).toBe(1)
    expect((await user.query('customer', {})).rows).toHaveLength(1)
    expect(await user.entity('renewal', 'ada').ask('status')).toMatchObject({ status: 'running' })
    for (const change of [
      () => user.entity('customer', 'ada').ask('visit'),
      () => user.entity('renewal', 'ada').ask('cancel'),
      () => held.call('buy', {}, 'ada'),
    ])
      await expect(change()).rejects.toThrow('holds its work')
    expect((await fetch(`${held.url}/hook`, { method: 'POST' })).status).toBe(503)
    expect(JSON.stringify(await held.call('service check'))).toMatch(
      /holds its stored work.*Reliable messages: 1/,
    )

    // What an operator starts runs, also in an entity whose stored work is held. The freed slot starts no other run.
    await operator.entity('customer', 'ada').ask('remindIn', ['new', 10])
    await operator.entity('customer', 'ada').ask('write', 'bob')
    await operator.entity('renewal', 'bob').ask('start', 10)
    await held.call('workflow cancel', { run: 'checkout/first' })
    const expected = ['charge bob', 'mail bob', 'reminder new of customer/ada']
    await expect.poll(effects, patiently).toEqual(expected)
    await sleep(2_500)
    expect(effects()).toEqual(expected)
  }
  await using _ = await serve()
  await expect
    .poll(effects, patiently)
    .toEqual(expect.arrayContaining([...storedEffects, 'greet second', 'poll', 'report', 'sweep']))
  await sleep(1_500)
  const once = effects().filter((line) => !['report', 'sweep'].includes(line))
  expect(once).toEqual([...new Set(once)])
}

test.each([0, 1])('a service with %i workers holds its work, and runs it once later', async (threads) => {
  await checkHolding(await stoppedShop({ threads }))
})

test.skipIf(postgresBin() === undefined)(
  'so does one on PostgreSQL, which joins no running service',
  async () => {
    await using server = await startPostgres({ fsync: 'off' })
    const shop = await stoppedShop({ store: { url: freshUrl(server), secret } })
    await checkHolding(shop)
    await using _ = await shop.serve()
    await expect(shop.serve({ holdWork: true, data: undefined })).rejects.toMatchObject({
      code: 'store-busy',
    })
  },
)

test("a command on a stopped service's folder runs only the work that it names", async () => {
  const { data, effects } = await stoppedShop()
  const troupe = (line: string) => runCli([...line.split(' '), '--app', appFile, '--data', data])
  expect(await troupe('workflow ls')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('renewal/ada'),
  })
  expect(await troupe('ask customer/ada visit')).toMatchObject({ code: 0 })
  expect(effects()).toEqual([])
  expect(await troupe('workflow resume renewal/ada')).toMatchObject({ code: 0 })
  expect(effects()).toEqual(['charge ada'])
})

test('a node that holds its work does not connect to a running cluster', async () => {
  const root = mkdtempSync(join(tmpdir(), 'troupe-hold-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const trust = await LocalTrust.open(root, new SystemClock())
  const start = (name: string, holdWork: boolean, cluster = {}) =>
    startNode({
      name,
      holdWork,
      log: false,
      cluster: { folder: join(root, name), passphraseFile: passphraseFileIn(root), ...cluster },
    })
  await trust.found('a')
  await using running = await start('a', false)
  await trust.join('b', 'a')
  const seeds = await trust.addresses('a')
  const joining = start('b', true, { seeds })
  await sleep(3_000)
  const namesOf = ({ cluster }) => [...cluster.facts.members()].map(({ name }) => name)
  expect(namesOf(running)).toEqual(['a'])
  await running.stop()

  await using held = await start('a', true)
  await using _ = await joining
  expect(namesOf(held)).toEqual(['a', 'b'])
})
