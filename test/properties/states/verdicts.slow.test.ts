// A value is stored exactly or refused with its place, whatever the state's size, its other fields and the path.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { changes, changesOf, kinds, stateOf } from './odd-changes.ts'
import { compareChanges, compareUpgrades } from './verdicts.ts'

function memoryStore() {
  let node
  return {
    async restart() {
      const journal = node?.runtime.host.durability.journal
      return (node = await startTestNode({ strict: false, log: false, ...(journal && { journal }) }))
    },
  }
}

test('in a message and in a transaction', () => compareChanges(memoryStore()))

test('in an upgrade', () => compareUpgrades(memoryStore(), 3))

const logged: any = defineEntity('logged', {
  state: () => ({}) as any,
  events: { opened: (_, kind: string) => stateOf(kind), counted: (state) => void state.count++ },
  on: {
    open: (self, kind: string) => self.persist('opened', kind),
    change(self, { name, events }) {
      const { state } = self
      for (let at = 0; at < events; at++) void self.persist('counted')
      if (name !== undefined) changes[name].make(state)
      if (events > 0) void self.persist('counted')
    },
    get: ({ state }) => state,
  },
})

test.each(kinds)('with events, each direct change of a %s state fails its message', async (kind) => {
  await using node = await startTestNode({ strict: false, log: false })
  const ref = node.entity(logged, 'one')
  await ref.ask('open', kind)
  // Properties that are hidden in a list are not looked for.
  const names = changesOf(kind).filter(
    (name) => name !== 'hidden property of the list' && name !== 'getter for a field',
  )
  for (const [at, name] of names.entries()) {
    // After so many events, the check of a large state continues with a copy.
    const events = at % 20 === 0 ? 600 : at % 2
    await expect(ref.ask('change', { name, events }), name).rejects.toMatchObject({ code: 'event-failed' })
  }
  await ref.ask('change', { events: 600 })
  expect(await ref.ask('get')).toStrictEqual({ ...stateOf(kind), count: 601 })
})

test('a state cannot grow past the limit of values, and one that is past it can be read and can shrink', async () => {
  const ids: any = defineEntity('ids', {
    state: () => ({ ids: [] as number[] }),
    on: {
      add: ({ state }, count: number) =>
        (state.ids = state.ids.concat(Array.from({ length: count }, () => 1))).length,
      drop: ({ state }, count: number) => (state.ids.length -= count),
    },
  })
  const store = memoryStore()
  const node = await store.restart()
  const { journal, codec } = node.runtime.host.durability
  await node.entity(ids, 'full').ask('add', 999_990)
  await expect(node.entity(ids, 'full').ask('add', 20)).rejects.toThrow('state.ids is too big')
  // Release 0.9.0 acknowledged such a patch.
  const { epoch, seq } = await journal.recover('ids/full', undefined, () => {})
  const added = Array.from({ length: 20 }, () => [1])
  const patch = { changes: [['keys', [['ids', ['list', [[0, 999_990], ...added]]]], []]] }
  const record = { id: 'ids/full', epoch, seq: seq + 1, kind: 'commit', atMs: 1, tags: [] }
  await new Promise((resolve) =>
    journal.append({ ...record, body: codec.encode({ patch }, '').slice() }, resolve),
  )
  const ref = (await store.restart()).entity(ids, 'full')
  await expect(ref.ask('add', 1)).rejects.toThrow('too big')
  expect(await ref.ask('drop', 1)).toBe(1_000_009)
  expect(await (await store.restart()).entity(ids, 'full').ask('drop', 1)).toBe(1_000_008)
})
