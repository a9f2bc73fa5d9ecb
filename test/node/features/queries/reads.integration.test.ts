// Reads and live pages, through real clients.
import { defineApp, defineEntity, defineRead, Fault } from 'troupe'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { serveInProcess } from '../../../support/serve.ts'

const note = defineEntity('note', {
  state: () => ({ rank: -9, members: [] as string[] }),
  index: (state) => state,
  on: { set: ({ state }, fields) => void Object.assign(state, fields), remove: (self) => self.forget() },
})

async function serve(run, input?) {
  const auth = () => ({
    authenticate: (id) => (id === '' ? undefined : { id, roles: [], kind: 'user' as const }),
  })
  const commands = [defineRead({ name: 'notes', role: 'user', input, run })]
  const service = await serveInProcess({
    apps: [defineApp({ name: 'notes', entities: [note], commands, auth })],
  })
  return { ...service, set: (key, fields) => service.node.entity(note, key).ask('set', fields) }
}

test('a read that begins to use its caller gives each their own result, even if it catches errors', async () => {
  await using service = await serve(async (_, context) => {
    const { rank = 0 } = (await context.get(note, 'a')) ?? {}
    try {
      return rank < 2 ? rank : context.caller.id
    } catch {
      return 'caught'
    }
  })
  const watches = ['ada', 'bob'].map((name) => service.client(name).watchRead('notes'))
  const seen = watches.map((watch) => {
    const values = new Set()
    watch.subscribe(({ value }) => value !== undefined && values.add(value))
    return values
  })
  const shown = () => watches.map(({ state }) => state.value)
  await expect.poll(shown).toEqual([0, 0])
  await service.set('a', { rank: 1 })
  await expect.poll(shown).toEqual([1, 1])
  await service.set('a', { rank: 2 })
  await expect.poll(shown).toEqual(['ada', 'bob'])
  expect(seen).toEqual([new Set([0, 1, 'ada']), new Set([0, 1, 'bob'])])
})

test('a removed member loses the value, and an anonymous visitor never gets it', async () => {
  await using service = await serve(async (_, { get, query, caller }) => {
    if (!(await get(note, 'team')).members.includes(caller.id)) throw new Fault('not-member', 'Members only')
    return (await query(note, { sum: 'rank' })).sum
  })
  await service.set('team', { members: ['ada'], rank: 2 })
  const [watch, visitor] = [service.client('ada').watchRead('notes'), service.client('').watchRead('notes')]
  await service.set('a', { rank: 3 })
  await Promise.all([watch.caughtUp(), visitor.caughtUp()])
  expect([watch.state.value, visitor.state.error?.code]).toEqual([5, 'auth-required'])
  await expect(service.client('ada').query('note')).rejects.toMatchObject({ code: 'access-denied' })
  await service.set('team', { members: [] })
  await expect
    .poll(() => watch.state)
    .toMatchObject({ status: 'failed', value: undefined, error: { code: 'not-member' } })
})

test('a read validates its input, cannot write, and has limits', async () => {
  await using service = await serve(
    async ({ gets }, { get }) => {
      for (let index = 0; index < gets; index++) await get(note, 'a')
      await service.set('a', { rank: 1 })
    },
    z.object({ gets: z.number() }),
  )
  const codeOf = (gets) => service.call('notes', { gets }).catch(({ code }) => code)
  expect([await codeOf('1'), await codeOf(256), await codeOf(257)]).toEqual([
    'argument-invalid',
    'handler-read-only',
    'query-too-large',
  ])
  const watch = service.client().watchRead('tree')
  await watch.caughtUp()
  expect(watch.state.error?.code).toBe('request-invalid')
})

test('live pages never lose or repeat a row while others are inserted, moved and deleted', async () => {
  const bounds = z.object({ after: z.string().optional(), until: z.string().optional() })
  await using service = await serve(
    (page, { query }) => query(note, { orderBy: 'rank', limit: 3, ...page }),
    bounds,
  )
  const random = seededRandom(1)
  const fixed = Array.from({ length: 12 }, (_, index) => `fixed${index}`)
  for (const [rank, key] of fixed.entries()) await service.set(key, { rank })
  const client = service.client('ada')
  using pages = client.watchPages((page) => client.watchRead('notes', page))
  const history: string[][] = []
  pages.subscribe(({ value = [] }) => history.push(value.map(({ key }) => key)))
  for (let round = 0; round < 8 || pages.state.hasMore; round++) {
    pages.loadMore()
    for (let write = 0; round < 8 && write < 8; write++) {
      const key = `moving${Math.floor(random.next() * 25)}`
      if (random.next() < 0.2) await service.node.entity(note, key).ask('remove')
      else await service.set(key, { rank: random.next() ** 3 * 14 - 1 })
    }
    await pages.caughtUp()
    const { rows } = await service.node.query(note, { orderBy: 'rank' })
    expect(pages.state.value).toEqual(pages.state.hasMore ? rows.slice(0, pages.state.value!.length) : rows)
  }
  let shown = 0
  for (const keys of history) {
    const kept = keys.filter((key) => fixed.includes(key))
    shown = Math.max(shown, kept.length)
    expect([kept, new Set(keys).size]).toEqual([fixed.slice(0, shown), keys.length])
  }
  expect(shown).toBe(12)
})

test('live pages start again for another user, and in another order', async () => {
  await using service = await serve(
    async (page, { query, get, caller }) =>
      query(note, {
        where: { members: { contains: caller.id } },
        orderBy: 'rank',
        descending: (await get(note, 'reversed')) !== undefined,
        limit: 2,
        ...page,
      }),
    z.object({ after: z.string().optional(), until: z.string().optional() }),
  )
  for (let rank = 0; rank < 10; rank++)
    await service.set(String(rank), { rank, members: [rank < 5 ? 'ada' : 'bob'] })
  const client = service.client('ada')
  using pages = client.watchPages((page) => client.watchRead('notes', page))
  const shown = () => pages.state.value?.map(({ key }) => key).join()
  await expect.poll(shown).toBe('0,1')
  await client.setToken('bob')
  await expect.poll(shown).toBe('5,6')
  await service.set('reversed', { rank: 0 })
  await expect.poll(shown).toBe('9,8')
})
