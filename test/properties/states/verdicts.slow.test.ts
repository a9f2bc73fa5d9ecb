// A value is stored exactly or refused with its place, whatever the state's size, its other fields and the path.
import { expect, test } from 'vitest'
import { defineEntity, Fault } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { changes, changesOf, described, kinds, logged, stateOf } from './odd-changes.ts'
import { compareChanges, compareEvents, compareUpgrades } from './verdicts.ts'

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

test('in an event', () => compareEvents(memoryStore()))

const manyEvents = 1_500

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
    const events = at % 20 === 0 ? manyEvents : at % 2
    const { code, message } = await ref.ask('change', { name, events }).then(
      () => ({}),
      (fault) => fault,
    )
    // Beside an event, a change that cannot be stored may be reported with its place.
    if (events > 0 && code === 'payload-unencodable') expect(message, name).toContain(changes[name].place)
    else expect(code, name).toBe('event-failed')
  }
  await ref.ask('change', { events: manyEvents })
  expect(await ref.ask('get')).toStrictEqual(described({ ...stateOf(kind), count: manyEvents + 1 }))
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

test('events cannot take a state past a limit, and a state that earlier events have left unstorable still takes events', async () => {
  const bagOf = (first): any =>
    defineEntity('bag', {
      state: () => ({ items: [] as unknown[] }),
      events: {
        opened: ({ items }) => void items.push(first()),
        numbers: (state, count: number) =>
          void (state.items = state.items.concat(Array.from({ length: count }, () => 1))),
        text: ({ items }, length: number) => void items.push('x'.repeat(length)),
      },
      on: {
        add: (self: any, [name, size]) => self.persist(name, size),
        count: ({ state }) => state.items.length,
      },
    })
  const store = memoryStore()
  const ref = (await store.restart()).entity(
    bagOf(() => 1),
    'one',
  )
  await ref.ask('add', ['opened'])
  await expect(ref.ask('add', ['numbers', 1_000_000])).rejects.toThrow('state.items is too big')
  await ref.ask('add', ['text', 9_000_000])
  await expect(ref.ask('add', ['text', 9_000_000])).rejects.toMatchObject({ code: 'payload-too-large' })
  const older = (await store.restart()).entity(
    bagOf(() => /a/),
    'one',
  )
  await older.ask('add', ['numbers', 1])
  expect(await older.ask('count')).toBe(3)
})

test('an upgrade that throws is named to each caller, and another reader refuses its result too', async () => {
  const spec = {
    state: () => ({ text: '' }),
    index: (state) => state,
    on: { set: ({ state }, text) => (state.text = text) },
  }
  const store = memoryStore()
  await (await store.restart()).entity(defineEntity('note', spec), 'one').ask('set', '🌻')
  const upgrades = {
    'the plan is unknown': () => {
      throw new Fault('plan-unknown', 'the plan is unknown')
    },
    'not a function': (old) => old.text.missing(),
    'state.text is a string with half a character': (old) => ({ text: old.text.slice(0, 1) }),
  }
  for (const [problem, upgrade] of Object.entries(upgrades)) {
    const [node, note]: any = [await store.restart(), defineEntity('note', { ...spec, version: 2, upgrade })]
    const refusal = { code: 'upgrade-failed', message: expect.stringContaining(problem) }
    for (const _ of [1, 2, 3])
      await expect(node.entity(note, 'one').ask('set', '')).rejects.toMatchObject(refusal)
    const { entities } = await node.queries
      .walk({ type: 'note', withStates: true })
      .next()
      .then(({ value }) => value)
    expect(entities[0].fault).toMatchObject(refusal)
  }
})
