// Nothing of a visit leaves before its record is durable, and whatever interrupts it loses no acknowledged write.
import { describe, expect, test, vi } from 'vitest'
import { ManualClock, startTestNode } from 'troupe/testing'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { ledger, receipts, till } from './tills.ts'
import { countVisits, policies, watchClaims } from './watch-visits.ts'

const load = [new URL('tills.ts', import.meta.url).href]
const full = () => new Fault('journal-full', 'The disk is full')

async function start(options = {}) {
  const journal = new MemoryJournal(new ManualClock())
  const node: any = await startTestNode({
    threads: 1,
    load,
    journal,
    visitPolicy: policies.on,
    log: false,
    ...options,
  })
  const [claims, visits] = [watchClaims(journal), countVisits()]
  const outcomes: unknown[] = []
  /** Unlike `journal.hold`, it lets claims through. @returns the function that lets the records go on */
  const holdAppends = () => {
    const held: any[] = []
    const spy = vi.spyOn(journal, 'append').mockImplementation((...append) => void held.push(append))
    return () => (spy.mockRestore(), held.forEach(([append, done]) => journal.append(append, done)))
  }
  const note = (work) =>
    void work.then(
      (reply) => outcomes.push(reply),
      ({ code }) => outcomes.push(code),
    )
  const stateOf = (path) => node.coordinator.directory.homes.get(path)?.state
  return {
    node,
    journal,
    holdAppends,
    claims,
    visits,
    outcomes,
    note,
    stateOf,
    [Symbol.asyncDispose]: () => node[Symbol.asyncDispose](),
  }
}

describe.each([
  ['a state', till],
  ['events', ledger],
])('with %s', (_, type) => {
  test.each(['add', 'dated', 'deep', 'long', 'tellLate'])(
    '"%s" shows nothing while its record is in flight',
    async (name) => {
      await using run = await start()
      const { node, holdAppends, outcomes, note, stateOf } = run
      const all = node.entity(receipts, 'all')
      await Promise.all([all.ask('sum'), node.query(type, {})])
      const rows: unknown[] = []
      const update = node.queries.update.bind(node.queries)
      node.queries.update = (row, version) => (rows.push(row), update(row, version))
      const letGo = holdAppends()
      note(node.entity(type, 'a').ask(name, name === 'long' ? { amount: 5 } : 5))
      await node.advance(500)
      const receiptsCell = node.residents.get(1).endpoint.runtime.cellAt(all.path)
      expect([stateOf(`${type.name}/a`), outcomes, rows, receiptsCell.accepted]).toEqual([
        'leaving',
        [],
        [],
        1,
      ])
      letGo()
      await node.advance(10)
      expect([stateOf(`${type.name}/a`), outcomes.length, rows.length]).toEqual([undefined, 1, 1])
      expect(await all.ask('sum')).toBe(name === 'tellLate' ? 5 : 0)
    },
  )

  test('messages, a watch and a move wait behind the record, or are refused', async () => {
    await using run = await start()
    const { node, holdAppends, outcomes, note } = run
    const ref = node.entity(type, 'a')
    const letGo = holdAppends()
    note(ref.ask('add', 1))
    await node.settle()
    ref.tell('add', 2)
    note(ref.ask('sum'))
    const exits: unknown[] = []
    const unwatch = ref.watch((exit) => exits.push(exit))
    await expect(node.move(ref, { thread: 0 })).rejects.toMatchObject({ code: 'move-refused' })
    await node.advance(500)
    expect(outcomes).toEqual([])
    letGo()
    await node.advance(10)
    expect([outcomes[0], await ref.ask('add', 4), exits]).toEqual([1, 7, []])
    unwatch()
  })

  test.each(Object.keys(policies))(
    'a failed record fails its ask and what it has sent, with visits %s',
    async (state) => {
      await using run = await start({ visitPolicy: policies[state] })
      const { node, journal, claims } = run
      const ref = node.entity(type, 'a')
      journal.failNext(full())
      await expect(ref.ask('tellLate', 5, { idempotencyKey: 'k' })).rejects.toMatchObject({
        code: 'journal-full',
      })
      await node.advance(5_000)
      expect([await ref.ask('sum'), await node.entity(receipts, 'all').ask('sum')]).toEqual([0, 0])
      expect(await ref.ask('add', 5, { idempotencyKey: 'k' })).toBe(5)
      await node.advance(80_000)
      expect([claims(), (await node.query(type, {})).rows.length]).toEqual([[], 1])
    },
  )
})

test('after several visits have found the disk full, changes are refused without an append, and reads go on', async () => {
  await using run = await start()
  const { node, journal, outcomes, note } = run
  await node.entity(till, 'kept').ask('add', 1)
  for (const _ of 'abc') journal.failNext(full())
  for (const key of 'abc') note(node.entity(till, key).ask('add', 1))
  await node.settle()
  const { tip } = journal
  await expect(node.entity(till, 'd').ask('add', 1)).rejects.toMatchObject({ code: 'journal-full' })
  expect([outcomes, journal.tip]).toEqual([Array(3).fill('journal-full'), tip])
  expect(await node.entity(till, 'kept').ask('sum')).toBe(1)
  await node.advance(3_000)
  expect(await node.entity(till, 'e').ask('add', 1)).toBe(1)
})

test.each(['reads', 'appends'])(
  'a stopping node answers the visits whose records it still %s',
  async (step) => {
    const { node, journal, holdAppends, outcomes, note, claims } = await start()
    const letGo = step === 'appends' ? holdAppends() : (journal.hold(), () => journal.letGo())
    for (const key of 'abc') note(node.entity(till, key).ask('add', 1))
    await node.settle()
    const stopped = node.stop()
    await node.advance(100)
    expect(outcomes).toEqual([])
    letGo()
    await node.advance(2_000)
    await stopped
    expect([outcomes, claims()]).toEqual([[1, 1, 1], []])
  },
)

test.each([0, 1, 2, 3, 4, 5, 6, 7, 8])(
  'a worker that is lost after %i ms leaves no claim',
  async (afterMs) => {
    await using run = await start({ delayMs: () => 2 })
    const { node, outcomes, note, claims } = run
    note(node.entity(till, 'a').ask('add', 1))
    await node.advance(afterMs)
    node.killThread(1)
    await node.advance(1_000)
    note(node.entity(till, 'a').ask('sum'))
    await node.advance(80_000)
    expect([
      [1, 1],
      ['thread-lost', 0],
      ['thread-lost', 1],
    ]).toContainEqual(outcomes)
    expect([
      claims().filter((claim) => !claim.endsWith('twice')),
      node.coordinator.directory.homes.count,
    ]).toEqual([[], 0])
  },
)

test.each(Object.keys(policies))(
  'a worker that cannot start the entity says why, with visits %s',
  async (state) => {
    await using run = await start({ visitPolicy: policies[state] })
    const { node, claims } = run
    const ref = node.entity(till, 'a')
    const differs = vi.spyOn(node.definitions, 'get').mockReturnValue({ version: 9 })
    const refusal = { code: 'entity-cooling', message: expect.stringContaining('version 9 is loaded') }
    await expect(ref.ask('add', 1)).rejects.toMatchObject(refusal)
    differs.mockRestore()
    await node.advance(5_000)
    expect([claims(), await ref.ask('add', 1)]).toEqual([[], 1])
  },
)

test("a client's attempt that arrives after it was given up is refused, although the entity has left", async () => {
  await using run = await start()
  const { node, visits } = run
  const send = (number, oldest) =>
    node
      .entity(till, 'a')
      .startAsk(
        '$call',
        { name: 'add', payload: number, retryKey: `key ${number}`, order: { client: 'c', number, oldest } },
        5_000,
      ).promise
  expect(await send(2, 2)).toBe(2)
  await node.settle()
  expect(visits()).toBe(1)
  await expect(send(1, 1)).rejects.toMatchObject({ code: 'message-unwanted' })
})

test('by default a node visits once it has activated many entities, and activates one that is asked often', async () => {
  await using run = await start({ visitPolicy: undefined })
  const { node, visits } = run
  const { register } = node.entityManager
  for (let key = 0; key < 300; key++) await node.entity(till, `k${key}`).ask('add', 1)
  await node.settle()
  expect([register.resident, visits()]).toEqual([256, 44])
  const residents: number[] = []
  for (const sum of [1, 2, 3, 4, 5]) {
    expect(await node.entity(ledger, 'often').ask('add', 1)).toBe(sum)
    residents.push(register.resident - 256)
  }
  expect(residents).toEqual([0, 0, 1, 1, 1])
})

test.each([
  [
    'an explicit idleMs',
    (node) => (node.entities(till, { idleMs: 60_000 }), node.entity(till, 'a').ask('add', 1)),
  ],
  ['a timer', (node) => node.entity(till, 'a').ask('durably', 1)],
  ['a tell', (node) => node.entity(till, 'a').ask('tell', 1)],
  [
    'a refusal',
    (node) =>
      node
        .entity(till, 'a')
        .ask('refuse', 1)
        .catch(() => {}),
  ],
  ['nothing stored', (node) => node.entity(till, 'a').ask('sum')],
  ['a second ask', (node) => Promise.all([1, 2].map(() => node.entity(till, 'a').ask('add', 1)))],
])('an entity stays with %s', async (_, use) => {
  await using run = await start()
  await use(run.node)
  await run.node.settle()
  expect(run.stateOf('till/a')).toBe('settled')
})

test.each([
  ['no options', undefined],
  ['retry', { retry: true }],
  ['a key', { idempotencyKey: 'k' }],
  ['metadata', { metadata: { caller: 'ada' } }],
  ['a signal', { signal: new AbortController().signal }],
  [
    "a client's options",
    { signal: new AbortController().signal, isExternal: true, convertReply: (reply) => reply },
  ],
])('an entity leaves after a change and after a read with %s', async (_, options: any) => {
  await using run = await start()
  for (const name of ['add', 'sum']) {
    expect(
      await run.node.entity(till, 'a').ask(name, 1, name === 'sum' ? { signal: options?.signal } : options),
    ).toBe(1)
    expect(run.stateOf('till/a'), name).toBe(undefined)
  }
})
