// A converted state is stored once, and replies that were stored only for a retry expire.
import { describe, expect, test } from 'vitest'
import { defineEntity, defineWorkflow, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { indexSignature } from '../../../node/features/queries/indexes/index-signature.ts'

/** Each call runs a node with one definition on the same journal. */
function releases() {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-conversion-'))
  const run = async (definition, use: (ask, node) => Promise<any>) => {
    await using node = await startNode({ journal: join(folder.path, 'journal'), log: false })
    node.entities(definition)
    return await use(
      (key, name, payload) =>
        (node.entity(definition, key) as any).ask(name, payload, { timeoutMs: 120_000 }),
      node,
    )
  }
  return Object.assign(run, { [Symbol.dispose]: () => folder.remove() })
}

describe.each([false, true])('with events: %s', (hasEvents) => {
  let drawn = 0
  const team = (fields: () => object, options = {}) =>
    defineEntity('team', {
      state: () => ({ size: 0, ...fields() }),
      ...(hasEvents && {
        events: { grew: (state) => void state.size++ },
        snapshots: { every: 2, deletesEvents: true },
      }),
      on: {
        grow: (self) => void (hasEvents ? self.persist('grew') : self.state.size++),
        get: ({ state }) => state,
      },
      ...options,
    } as never)
  const first = team(() => ({}))
  const get = (ask) => ask('a', 'get')
  const fill = (ask) => Array.fromAsync({ length: 5 }, () => ask('a', 'grow'))

  test('a converted value is kept, later fields are added, and reading allows a rollback', async () => {
    using run = releases()
    const options = { version: 2, upgrade: (old) => ({ ...old, code: ++drawn }) }
    await run(first, fill)
    const shown = await run(
      team(() => ({ code: 0, credits: 10 }), options),
      get,
    )
    expect(shown).toEqual({ size: 5, code: expect.toSatisfy((code) => code > 0), credits: 10 })
    const third = team(() => ({ code: 0, credits: 20, token: ++drawn }), options)
    const later = await run(third, get)
    expect(later).toEqual({ ...shown, token: expect.any(Number) })
    expect(await run(third, get)).toEqual(later)
    expect(await run(first, get)).toEqual({ size: 5 })
  })

  test('a redo starts from the result of the previous migration', async () => {
    using run = releases()
    await run(first, fill)
    await run(
      team(() => ({ cents: 0 }), { version: 2, upgrade: (old) => ({ ...old, cents: 700 }) }),
      get,
    )
    const third = team(() => ({ total: 0 }), {
      version: 3,
      upgrade: ({ size, cents }) => ({ size, total: cents }),
    })
    await run(third, (_, node) => node.apps.call('migrate', { type: 'team', redo: true }))
    expect(await run(third, get)).toEqual({ size: 5, total: 700 })
  })

  test('migrate can be redone, and makes the upgrade unnecessary', async () => {
    using run = releases()
    const migrate = (code, redo) =>
      run(
        team(() => ({ code: 0 }), { version: 2, upgrade: (old) => ({ ...old, code }) }),
        (_, node) => node.apps.call('migrate', { type: 'team', redo }),
      )
    await run(first, fill)
    expect(
      [await migrate(1, false), await migrate(2, false), await migrate(2, true)].map(
        ({ converted }) => converted,
      ),
    ).toEqual([1, 0, 1])
    expect(
      await run(
        team(() => ({ code: 0 }), { version: 2 }),
        get,
      ),
    ).toEqual({ size: 5, code: 2 })
  })
})

describe('indexes', () => {
  const post = (index, options = {}): any =>
    defineEntity('post', {
      state: () => ({ likes: 0 }),
      index,
      on: { like: ({ state }) => ++state.likes },
      ...options,
    })
  const written = (text: string) => Object.assign(() => ({ a: 1 }), { toString: () => text })

  test('only a change of meaning, or of indexVersion, rebuilds an index', () => {
    const signatures = (options) =>
      [
        "(s) => { return { a: s.x + 'b' } }",
        's=>{ // why\n return {a:(s.x+"b"),}; }',
        "(s) => { return { a: s.x + 'b ' } }",
      ].map((text) => indexSignature(post(written(text), options)))
    const [plain, formatted, changed] = signatures({})
    expect([formatted === plain, changed === plain]).toEqual([true, false])
    expect(
      new Set([
        ...signatures({ indexVersion: 1 }),
        ...signatures({ indexVersion: 1, version: 2 }),
        ...signatures({ indexVersion: 2 }),
      ]).size,
    ).toBe(2)
  })

  test('a rebuild serves old rows on request, and a release that cannot index fails its queries', async () => {
    using run = releases()
    const count = (definition, options = {}) =>
      run(definition, (_, node) =>
        node
          .query(definition, {
            where: { tags: { contains: 'a' } },
            count: true,
            limit: 0,
            timeoutMs: 60_000,
            ...options,
          })
          .catch(({ code }) => code),
      )
    const index = ({ likes }) => ({ likes, tags: ['a'] })
    await run(post(index), (ask) =>
      Promise.all(Array.from({ length: 2_000 }, (_, key) => ask(`k${key}`, 'like'))),
    )
    expect(await count(post(index))).toMatchObject({ total: 2_000, isComplete: true })
    expect(await count(post(index, { indexVersion: 2 }), { allowIncomplete: true })).toMatchObject({
      total: 2_000,
      isComplete: false,
    })
    expect(await count(post(index, { version: 2 }))).toBe('index-incomplete')
    expect(await count(post((state) => state.missing.field))).toBe('index-incomplete')
  })
})

describe('keys', () => {
  const user = defineEntity('user', {
    state: () => ({ visits: 0 }),
    index: (state) => state,
    on: { visit: ({ state }) => `secret ${++state.visits}`, leave: (self) => (self.forget(), 'secret') },
  })
  const storedText = async ({ runtime }) => {
    const { journal, codec } = runtime.host.durability
    const heads = (await journal.heads('user/', 100)).filter(({ isEnded }) => !isEnded)
    const records = await Promise.all(heads.map(({ id, firstSeq }) => journal.read(id, firstSeq, 1_000)))
    // A record that only drops keys has no cause.
    const withoutCause = ({ body }) =>
      Buffer.from(codec.encode({ ...codec.decode(body), cause: undefined }, 'measure'))
    return Buffer.concat(records.flat().map(withoutCause)).toString()
  }

  test('replies for retry expire on idle, busy and forgotten entities, and explicit keys stay', async () => {
    await using node = await startTestNode()
    await node.entity(user, 'idle').ask('visit', undefined, { retry: true })
    await node.entity(user, 'gone').ask('leave', undefined, { retry: true })
    const busy = node.entity(user, 'busy')
    await busy.ask('visit', undefined, { idempotencyKey: 'mine' })
    for (let count = 0; count < 100; count++) {
      await busy.ask('visit', undefined, { retryKey: `${count}~` })
      await node.advance(1_000)
    }
    expect(await busy.ask('visit', undefined, { retryKey: '0~' })).toBe('secret 2')
    await node.advance(1_200_000)
    expect((await storedText(node)).match(/secret/g)).toHaveLength(1)
    expect(await busy.ask('visit', undefined, { idempotencyKey: 'mine' })).toBe('secret 1')
  })

  test('a job over all entities leaves no bytes in them', async () => {
    await using node = await startTestNode()
    const job = defineWorkflow('job', async (flow) => {
      const { rows } = await flow.step('find', ({ query }) => query(user, {}))
      for (const { key } of rows) await flow.ask(user, key, 'visit')
    })
    for (const key of ['a', 'b']) await node.entity(user, key).ask('visit')
    const { length } = await storedText(node)
    await node.entity(job, 'tonight').ask('start')
    await node.advance(1_200_000)
    expect((await node.query(user, { where: { visits: 2 } })).rows).toHaveLength(2)
    expect(await storedText(node)).toHaveLength(length)
  })

  test('what a stuck handler has asked takes effect once, however long it is stuck', async () => {
    await using node = await startTestNode()
    const broken = defineEntity('broken', {
      state: () => ({}),
      on: {
        set: (self) => self.after(0, 'due', undefined, { durable: true }),
        due: async (self) => void ((await self.entity(user, 'a').ask('visit')) as any).missing.field,
      },
    })
    await node.entity(broken, 'one').ask('set')
    for (let hour = 0; hour < 30; hour++) await node.advance(3_600_000)
    expect(await node.entity(user, 'a').ask('visit')).toBe('secret 2')
  })
})

test.each([() => {}, async (old) => old, (old) => ({ cents: old.missing * 100 })])(
  'the broken upgrade %s changes nothing',
  async (upgrade) => {
    using run = releases()
    const purse = (options = {}) =>
      defineEntity('purse', {
        state: () => ({ cents: 0 }),
        on: { add: ({ state }) => ++state.cents },
        ...options,
      })
    const add = (ask) => ask('a', 'add')
    await run(purse(), add)
    const migrated = await run(purse({ version: 2, upgrade }), (_, node) =>
      node.apps.call('migrate', { type: 'purse' }),
    )
    expect([migrated.failed, await run(purse(), add)]).toEqual([1, 2])
  },
)

test('stuck ls names an entity whose upgrade fails', async () => {
  using run = releases()
  const purse = (options = {}) =>
    defineEntity('purse', {
      state: () => ({ cents: 0 }),
      on: { add: ({ state }) => ++state.cents },
      ...options,
    })
  await run(purse(), (ask) => ask('a', 'add'))
  await run(purse({ version: 2, upgrade: (old) => old.missing.field }), async (ask, node) => {
    await expect(ask('a', 'add')).rejects.toThrow('upgrade')
    expect((await node.apps.call('stuck ls')).failing).toEqual([
      { path: 'purse/a', message: expect.stringContaining('upgrade') },
    ])
  })
})
