import { isDeepStrictEqual, types } from 'node:util'
import { deserialize, serialize } from 'node:v8'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineRead } from 'troupe'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { lazyCopy } from '../../../../node/features/live-views/lazy-copy.ts'
import { isolatedView } from '../../../../node/features/live-views/state-copy.ts'
import { copyData } from '../../../../runtime/base/copy-data.ts'
import { describeValue } from '../../../differential/values.ts'

function large() {
  const list = Array.from({ length: 300 }, (_, n) => ({ n, tags: [n] }))
  const entries = list.map((item) => [`k${item.n}`, item] as const)
  return {
    list,
    byKey: Object.fromEntries(entries),
    map: new Map(entries),
    set: new Set([list[0], ...list.keys()]),
    first: list[0],
  }
}

const uses: ((state: any) => unknown)[] = [
  (state) => state,
  (state) => deserialize(serialize(state)),
  (state) => [isDeepStrictEqual(state, large()), isDeepStrictEqual(state.set, new Set())],
  ({ list, map, set }) => [types.isProxy(list), types.isMap(map), types.isSet(set)],
  (state) => ((state.list = [1]), delete state.map, state),
  ({ list }) => [list.slice(-3), list.length, Array.isArray(list), [0].concat(list), JSON.stringify(list)],
  ({ list, first, set, map }) => [list.indexOf(first), set.has(first), map.get('k0') === first, map.size],
  ({ byKey }) => [byKey.k7, 'k8' in byKey, Object.hasOwn(byKey, 'no'), Object.keys(byKey)],
  ({ list }) => list.reverse(),
  ({ list, byKey }) => (list[3].tags.push(1), delete byKey.k4, byKey),
  ({ map, set }) => [map.delete('k1'), map.has('k1'), [...map.keys()], new Set(set).size],
]

test.each(uses)('a lazy copy behaves like a whole one: %s', (use) => {
  const state = large()
  expect(copyData(use(lazyCopy(state, { isFrozen: false })))).toEqual(use(large()))
  expect(copyData(isolatedView(use, state)('ada'))).toEqual(use(large()))
  expect(state).toEqual(large())
})

test('a view copies only the large fields that it reads, and may clone the state', () => {
  let reads = 0
  const item = () => Object.defineProperty({}, 'n', { enumerable: true, get: () => ++reads })
  const lines = { old: Array.from({ length: 5_000 }, item), recent: Array.from({ length: 300 }, item) }
  const valueFor = isolatedView((state: any) => state.lines.recent.slice(-20), { lines })
  valueFor('ada')
  const forOne = reads
  valueFor('bo')
  // Finding out that a field is large reads its first members.
  expect(forOne).toBeLessThan(700)
  expect(reads).toBe(forOne)
  expect(isolatedView((state) => structuredClone(state), large())('ada')).toEqual(large())
})

test('views share the unchanged items of a state, and see every change of the others', () => {
  const list: any[] = Array.from({ length: 300 }, (_, n) => ({ n, text: 'line' }))
  const state = { list, first: list[0] }
  const shown = (): any => isolatedView((copy: any) => ({ ...copy }), state)('ada')
  shown()
  for (const change of [
    () => list.push({ n: 0 }),
    () => (list[0].n = -0),
    () => delete list[1].text,
    () => (list[2].more = undefined),
    () => (delete list[3].n, (list[3].n = 3)),
    () => (list[4].text = ['line']),
    () => list[4].text.push('more'),
  ]) {
    const before = new Set(shown().list)
    change()
    const after = shown()
    expect(describeValue(after)).toBe(describeValue(state))
    expect(after.list.filter((item) => !before.has(item))).toHaveLength(1)
  }
})

test('a read replays only the new events of a large entity, and its copy is its own', async () => {
  let applied = 0
  let pause: Promise<void> | undefined
  const chat = defineEntity('chat', {
    state: () => ({ lines: [] as string[] }),
    events: { said: ({ lines }, texts: string[]) => void (applied++, lines.push(...texts)) },
    on: { say: (self, texts: string[]) => self.persist('said', texts), clear: (self) => self.forget() },
  })
  const last = defineRead({
    name: 'last',
    role: 'public',
    async run(_, { get }) {
      const state = await get(chat, 'a')
      await pause
      return state?.lines.pop()
    },
  })
  const cloned = defineRead({
    name: 'cloned',
    role: 'public',
    run: async (_, { get }) => structuredClone(await get(chat, 'a'))?.lines.length,
  })
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a', {
    apps: [defineApp({ name: 'chats', entities: [chat], commands: [last, cloned] })],
  })
  const say = (texts: string[]) => cluster.through(node.entity(chat, 'a').ask('say', texts))
  const read = (name = 'last') => cluster.through(node.apps.call(name, {}))
  for (let n = 0; n < 5; n++) await say(Array.from({ length: 1_000 }, (_, i) => `a long line ${i}`))
  await read()
  await say(['new'])
  applied = 0
  expect([await read(), await read(), applied]).toEqual(['new', 'new', 1])

  const resumed = Promise.withResolvers<void>()
  pause = resumed.promise
  const slow = node.apps.call('last', {})
  await cluster.advance(100)
  pause = undefined
  await say(['newer'])
  expect(await read()).toBe('newer')
  resumed.resolve()
  expect(await slow).toBe('new')
  expect(await read('cloned')).toBe(5_002)
  await cluster.through(node.entity(chat, 'a').ask('clear'))
  expect(await read()).toBeUndefined()
})
