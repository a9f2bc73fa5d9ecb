// What the handler API guarantees wherever the actor runs.
import { expect, test } from 'vitest'
import { cart, recorder, store, worker } from './actors.ts'

export const load = [new URL('actors.ts', import.meta.url).href]

const codeOf = (promise) => promise.catch((fault) => fault.code)

/** `open` returns `{ node, place, destination?, pause(), run(promise) }` and is disposable. */
export function handlerApiContract(open, { moves, isRemote = false }) {
  const check = (name, body) =>
    test(name, async () => {
      await using setup = await open()
      const { node, place } = setup
      const play = async () => {
        const log = await node.spawn(recorder, { name: 'recorder', place: 'main' })
        const ref = await node.spawn(worker, { name: 'worker', place })
        const until = async (read, isMet) => {
          for (let tries = 0; tries < 1_000 && !isMet(await read()); tries++) await setup.pause()
          expect(await read()).toSatisfy(isMet)
        }
        const notes = () => log.ask('all')
        const noted = (text) => until(notes, (all) => all.includes(text))
        await body({ ...setup, ref, until, notes, noted })
      }
      await setup.run(play())
    })

  check('reaches entities with any key, and passes metadata on', async ({ ref }) => {
    for (const key of ['ada', 'josé', 'jos%C3%A9', 'a/b$1', '', '..', '__proto__', '語'.repeat(110)])
      expect(await ref.ask('askCart', { key, name: 'key' })).toBe(key)
    const metadata = { user: 'ada' }
    expect(await ref.ask('askCart', { key: 'a', name: 'metadata' }, { metadata })).toEqual(metadata)
    expect(await ref.ask('askCart', { key: 'a', name: 'metadata' })).toEqual({})
  })

  check('spawns singletons and placed children', async ({ ref }) => {
    const options = { name: 'only', isSingleton: true, place: 'anywhere' }
    await ref.ask('spawn', options)
    expect(await (await ref.ask('spawn', options)).ask('key')).toBe('spawned')
    const child = await ref.ask('startPlaced')
    expect(await child.ask('key')).toBe('placed')
    const exit = new Promise((resolve) => child.watch(resolve))
    ref.stop()
    expect(await exit).toMatchObject({ cause: 'stopped' })
  })

  check('runs the admin API and hears lifecycle events', async ({ node, place, ref, noted, notes }) => {
    await node.spawn(cart, { name: 'other', place }, 'other')
    await ref.ask('subscribe', { to: 'lifecycle', under: 'other', kinds: ['suspended'] })
    await ref.ask('admin', ['restart', 'other'])
    expect(await ref.ask('admin', ['suspend', 'other'])).toMatchObject({ status: 'suspended' })
    await noted('suspended other')
    expect(await notes()).toHaveLength(1)
    expect(await ref.ask('admin', ['actor', 'other'])).toMatchObject({ restarts: 1 })
    expect(await codeOf(ref.ask('subscribe', { to: 'weather' }))).toBe('subscription-invalid')
  })

  check('follows groups and membership', async ({ node, ref, noted, until }) => {
    await ref.ask('subscribe', { to: 'membership' })
    await noted(`joined ${node.name}`)
    await ref.ask('subscribe', { to: 'group', group: 'room' })
    await ref.ask('groups', ['join', 'room', ref])
    await noted('true worker')
    await until(
      () => node.groups.members('room'),
      (members) => members.join() === 'worker',
    )
    await ref.ask('groups', ['leave', 'room', ref])
    await noted('false worker')
  })

  check('answers from a task, which a restart aborts', async ({ ref, noted }) => {
    expect(await ref.ask('compute', 'ok', { metadata: { user: 'ada' } })).toEqual(['ada', 'ada'])
    expect(await codeOf(ref.ask('compute', 'throw'))).toBe('task-failed')
    const pending = codeOf(ref.ask('compute', 'hang'))
    await noted('hanging')
    expect(await ref.ask('add', 1)).toBe(1)
    ref.tell('crash')
    expect(await pending).toBe('handler-abandoned')
    await noted('aborted')
  })

  for (const name of ['hang', 'hangReadOnly', 'relay']) {
    check(`answers during "${name}" and cancels it without a restart`, async ({ ref, noted }) => {
      const controller = new AbortController()
      await ref.ask('add', 1)
      const pending = codeOf(
        ref.ask(name, { name: 'hang' }, { signal: controller.signal, timeoutMs: 600_000 }),
      )
      expect(await ref.ask('produced')).toBe(0)
      await noted('hanging')
      expect(await ref.ask('produced')).toBe(0)
      controller.abort()
      expect(await pending).toBe('ask-cancelled')
      await noted('aborted')
      expect(await ref.ask('add', 1)).toBe(2)
    })
  }

  check('streams with backpressure, and ends the generator on break', async ({ ref, noted }) => {
    for await (const item of ref.stream('count', Infinity, { window: 4 })) {
      expect(await ref.ask('produced')).toBeLessThanOrEqual(item + 8)
      if (item === 20) break
    }
    await noted('count ended')
    const all = Array.from({ length: 100 }, (_, index) => index + 1)
    expect(await Array.fromAsync(ref.stream('feed', 100))).toEqual(all)
    expect(await Array.fromAsync(ref.stream('relay', { name: 'count', payload: 100 }))).toEqual(all)
    expect(await Array.fromAsync(ref.stream('count', 0))).toEqual([])
  })

  check('reports stream failures after the items', async ({ ref }) => {
    const items = []
    expect(await codeOf(Array.fromAsync(ref.stream('broken'), (item) => items.push(item)))).toBe(
      'feed-broken',
    )
    expect(items).toEqual([1, 2])
    expect(await codeOf(ref.ask('count', 1))).toBe('stream-misused')
    expect(await codeOf(ref.stream('produced').next())).toBe('stream-misused')
    const endless = ref.stream('feed', Infinity)
    await endless.next()
    await codeOf(ref.ask('crash'))
    expect(await codeOf(Array.fromAsync(endless))).toBe('stream-interrupted')
  })

  check('intercepts ordinary, idempotent and reliable messages', async ({ node, place, until }) => {
    const ref = await node.spawn(store, { name: 'store', place })
    expect(await codeOf(ref.ask('visit'))).toBe('user-missing')
    expect(await codeOf(ref.ask('peek'))).toBe('handler-read-only')
    for (const user of ['a', 'again'])
      await ref.ask('visit', undefined, { metadata: { user }, idempotencyKey: 'k' })
    await ref.offer('visit', undefined, { metadata: { user: 'b' } })
    ref.tell('visitReliably', undefined, { metadata: { user: 'c' } })
    await until(
      () => ref.ask('users'),
      (users) => users.join() === 'a guest,b guest,c guest',
    )
  })

  check('applies accepts only to external payloads', async ({ ref }) => {
    expect(await codeOf(ref.ask('add', 'x', { isExternal: true }))).toBe('payload-refused')
    expect(await codeOf(ref.ask('add', 'x'))).toBe('0x')
    expect(await codeOf(ref.ask('add', 'x', { metadata: {} }))).toBe('0xx')
  })

  if (!moves) return

  check('reopens resources around a move and disposes them after stopping', async (setup) => {
    const { node, place, destination, notes } = setup
    const ref = await node.spawn(store, { name: 'store', place })
    await node.move(ref, destination)
    expect(await ref.ask('query')).toBe('row')
    const exit = new Promise((resolve) => ref.watch(resolve))
    ref.stop()
    await exit
    expect(await notes()).toEqual(['open', 'close', 'open', 'stopping row', 'close'])
  })

  check(
    'moves itself with its deferred replies and subscriptions',
    async ({ node, ref, destination, noted }) => {
      await ref.ask('subscribe', { to: 'group', group: 'room' })
      const waiting = ref.ask('wait', undefined, { signal: new AbortController().signal, timeoutMs: 60_000 })
      const computing = codeOf(ref.ask('compute', 'hang', { timeoutMs: 60_000 }))
      const feed = ref.stream('feed', Infinity)
      await feed.next()
      await ref.ask('move', destination)
      expect(await computing).toBe('task-interrupted')
      expect(await codeOf(Array.fromAsync(feed))).toBe('stream-interrupted')
      expect([await ref.ask('answer', 7), await ref.ask('answer', 8), await waiting]).toEqual([
        true,
        false,
        7,
      ])
      await node.groups.join('room', ref)
      await noted('true worker')
    },
  )

  check('finishes an exclusive stream before a move', async ({ node, ref, destination }) => {
    const stream = ref.stream('count', 50, { window: 2 })
    await stream.next()
    const [items] = await Promise.all([Array.fromAsync(stream), node.move(ref, destination)])
    expect(items).toHaveLength(49)
  })
}
