// What banning and removing a user do to avatars, credits, entities and nodes.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'
import { eventually, password, startAcademy, ticker } from './support.ts'
import type { Academy } from './support.ts'

vi.setConfig({ testTimeout: 120_000 })

const ada = { name: 'ada', password }

async function createAda(academy: Academy) {
  await academy.call('user create', { ...ada, id: 'ada', role: ['developer'] })
  const { token } = await academy.call('login', ada)
  const caller = (await academy.node.apps.access.provider!.authenticate(token))!
  // The caller is authenticated once, like a request that is still in flight.
  return (command: string, input = {}): Promise<any> => academy.node.apps.call(command, input, { caller })
}

const entity = (type: string, name: string, fields: object) => ({
  type,
  name,
  file: JSON.stringify({ name, description: 'Nice.', ...fields }),
})

test('removal deletes avatars, keeps every item, and leaves nothing to a later user of the name', async () => {
  await using academy = await startAcademy()
  const first = await createAda(academy)
  const bob = await academy.player('bob')
  const { name } = academy.node
  await first('academy entity put', entity('location', 'garden', { open: true, exits: { out: 'plaza' } }))
  await first('academy entity put', entity('item', 'rose', { location: 'garden', count: 3 }))
  await first('academy library publish', { id: 'rose' })
  await bob.call('academy entity put', entity('location', 'shed', { exits: { north: 'ada/garden' } }))
  await bob.call('academy entity put', entity('item', 'rake', { location: 'ada/garden' }))
  await first('avatar create', { name: 'scout' })
  await first('avatar deploy', { name: 'scout', code: ticker })
  for (const line of ['take pebble', 'go garden', 'take rose'])
    await first('avatar do', { name: 'scout', line })
  for (const line of ['go ada/garden', 'take rose']) await bob.type(line)
  await academy.call('academy node set', { name, owner: 'ada', users: 'ada,bob' })
  await academy.call('academy quota', { name: 'ada', avatars: 50 })
  await eventually(async () => expect(await first('academy usage', { user: 'ada' })).toHaveLength(1))
  const { items } = await academy.call('academy audit')

  await academy.call('user remove', { name: 'ada' })
  await eventually(async () => expect(await bob.call('avatar list', { all: true })).toHaveLength(1))
  const gone = { code: 'user-unknown' }
  await expect(first('avatar create', { name: 'late' })).rejects.toMatchObject(gone)
  await expect(bob.call('academy pay', { name: 'ada', amount: 1 })).rejects.toMatchObject(gone)
  expect(await academy.call('academy audit')).toMatchObject({ isBalanced: true, items, lostItems: 0 })
  expect(await academy.call('academy node list')).toMatchObject([{ owner: '', users: ['bob'] }])
  for (const line of ['go shed', 'go north', 'take pebble', 'take rake']) await bob.type(line)
  expect(await bob.show()).toMatchObject({
    location: 'ada~1/garden',
    inventory: ['ada~1/rose', 'bob/rake', 'pebble'],
  })
  await bob.call('academy library copy', { id: 'ada~1/rose@1' })

  const second = await createAda(academy)
  await expect(first('academy account')).rejects.toMatchObject(gone)
  expect(await second('academy account')).toMatchObject({
    balance: 100,
    entries: [{ memo: 'starting credits' }],
    quota: { avatars: 5 },
    used: { avatars: 0, cpuMs: 0, storageBytes: 0 },
  })
  expect([await second('academy usage'), await second('academy entity problems')]).toEqual([[], []])
  await expect(second('academy entity remove', { id: 'ada~1/garden' })).rejects.toMatchObject({
    code: 'owner-denied',
  })
  expect(await academy.call('academy usage', { user: 'ada~1' })).toHaveLength(1)
})

test('applies a removal from while the academy was not loaded, even if the name is in use again', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-academy-'))
  const data = folder.path
  {
    await using academy = await startAcademy({}, { data })
    const first = await createAda(academy)
    await first('avatar create', { name: 'scout' })
    await academy.call('academy grant', { name: 'ada', amount: 5 })
  }
  {
    await using service = await serveInProcess({ data, log: false })
    await service.call('user remove', { name: 'ada' })
    await service.call('user create', { ...ada, id: 'ada' })
  }
  await using academy = await startAcademy({}, { data })
  expect(await academy.call('avatar list', { all: true })).toEqual([])
  expect(await academy.call('academy account', { name: 'ada' })).toMatchObject({ balance: 100 })
  expect(await academy.call('academy audit')).toMatchObject({ isBalanced: true })
})

test('a ban by the identity app stops code and rent until it is lifted', async () => {
  await using academy = await startAcademy()
  const call = await createAda(academy)
  const show = () => academy.call('avatar show', { name: 'scout' })
  const balance = async () => (await academy.call('academy account', { name: 'ada' })).balance
  await call('avatar create', { name: 'scout' })
  await call('avatar deploy', { name: 'scout', code: ticker })
  await academy.call('academy node set', { name: academy.node.name, price: 10 })
  await academy.call('user ban', { name: 'ada' })
  await eventually(async () => expect((await show()).status).toBe('banned'))
  const clock = await academy.player('clock')
  await clock.deploy(ticker)
  const [{ memory }, credits] = [await show(), await balance()]
  const { ticks = 0 } = (await clock.show()).memory
  await eventually(async () => expect((await clock.show()).memory.ticks).toBeGreaterThan(ticks + 3))
  expect([(await show()).memory, await balance()]).toEqual([memory, credits])
  await academy.call('user unban', { name: 'ada' })
  await eventually(async () => expect(await balance()).toBeLessThan(credits))
})
