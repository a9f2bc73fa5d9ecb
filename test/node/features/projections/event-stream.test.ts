// Tests of event streams: order, filters, positions, live reading and its bounds.
import { expect, test } from 'vitest'
import { projectionReadAheadMax } from '../../../../node/cluster/commit-feed/journal-reader.ts'
import { eventStreamsMax, Projections } from '../../../../node/features/projections/projections.ts'
import { all, counted, JournalFixture } from './journal-fixture.ts'

test('yields events in position order, including several per record', async () => {
  const fixture = new JournalFixture()
  await fixture.write(
    'bank/ada',
    [
      ['deposited', 1],
      ['deposited', 2],
    ],
    { tags: ['money'] },
  )
  await fixture.write('bank/bob', [['opened', { by: 'bob' }, 3]])
  await fixture.write('bank/ada', [['deposited', 3]])
  const events = await all(fixture.node().events({}))
  expect(
    events.map(({ position, index, actor, seq, event, payload }) => [
      position,
      index,
      actor,
      seq,
      event,
      payload,
    ]),
  ).toEqual([
    [1, 0, 'bank/ada', 1, 'deposited', 1],
    [1, 1, 'bank/ada', 1, 'deposited', 2],
    [2, 0, 'bank/bob', 1, 'opened', { by: 'bob' }],
    [3, 0, 'bank/ada', 2, 'deposited', 3],
  ])
  expect(events.map(({ version, tags }) => [version, tags])).toEqual([
    [1, ['money']],
    [1, ['money']],
    [3, []],
    [1, []],
  ])
  expect(events[0]?.atMs).toBe(fixture.clock.wall())
})

test('filters by actor, tag and definition', async () => {
  const fixture = new JournalFixture()
  await fixture.write('account/ada', [['deposited', 1]], { tags: ['money', 'eu'] })
  await fixture.write('bank/bob', [['deposited', 2]], { tags: ['money'] })
  await fixture.write('bank/bob/audit', [['deposited', 3]])
  await fixture.write('$projection/odd', [['deposited', 4]], { kind: 'whole', tags: ['money'] })
  const node = fixture.node()
  const payloads = async (options: object): Promise<unknown[]> =>
    (await all(node.events(options))).map(({ payload }) => payload)
  expect(await payloads({ actor: 'bank/*' })).toEqual([2])
  expect(await payloads({ actor: 'bank/**' })).toEqual([2, 3])
  expect(await payloads({ tags: ['money'] })).toEqual([1, 2])
  expect(await payloads({ tags: ['eu', 'us'] })).toEqual([1])
  expect(await payloads({ tags: ['money'], actor: 'bank/*' })).toEqual([2])
  expect(await payloads({ definition: { name: 'account' } })).toEqual([1])
})

test.each([
  [{ actor: 'bank/[a]' }],
  [{ actor: 7 as unknown as string }],
  [{ actor: 'a'.repeat(513) }],
  [{ tags: [] }],
  [{ tags: [''] }],
  [{ tags: 'money' as unknown as string[] }],
  [{ tags: Array.from({ length: 17 }, (_, index) => `t${index}`) }],
  [{ definition: {} as { name: string } }],
])('rejects an invalid filter: %o', (filter) => {
  expect(() => new JournalFixture().node().events(filter)).toThrow(
    expect.objectContaining({ code: 'filter-invalid' }),
  )
})

test.each([[-1], [0], [NaN], [2 ** 53], [1.5], ['7' as unknown as number], [9]])(
  'position %s of a journal with one record is refused',
  async (from) => {
    const fixture = new JournalFixture()
    await fixture.deposits(1)
    expect(() => fixture.node().events({ from })).toThrow(
      expect.objectContaining({ code: 'position-invalid' }),
    )
  },
)

test('a non-live stream ends at the initial tip', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 2)
  const seen: unknown[] = []
  for await (const { payload } of fixture.node().events({})) {
    seen.push(payload)
    await fixture.deposits(3)
  }
  expect(seen).toEqual([1, 2])
})

test('a live stream from now waits without polling', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  const { journal, feeds, listeners } = counted(fixture.journal)
  const events = fixture.node(journal).events({ from: 'now', live: true })[Symbol.asyncIterator]()
  const first = events.next()
  await fixture.clock.settle()
  const before = feeds()
  await fixture.clock.advance(3_600_000)
  expect(feeds()).toBe(before)
  await fixture.deposits(2)
  expect((await first).value).toMatchObject({ payload: 2, position: 2 })
  expect(listeners()).toBe(0)
  await events.return(undefined)
})

test('an abort ends a live stream, waiting or not', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 2)
  const abort = new AbortController()
  const events = fixture.node().events({ live: true, signal: abort.signal })
  const waiting = all(events)
  await fixture.clock.settle()
  abort.abort()
  expect((await waiting).map(({ payload }) => payload)).toEqual([1, 2])
  expect(await all(events)).toEqual([])
  const later = new AbortController()
  const seen: unknown[] = []
  for await (const { payload } of fixture.node().events({ signal: later.signal })) {
    seen.push(payload)
    later.abort()
  }
  expect(seen).toEqual([1])
})

test('a slow reader holds at most one page and does not block appends', async () => {
  const fixture = new JournalFixture()
  const { journal, handedOut } = counted(fixture.journal)
  const events = fixture.node(journal).events({ live: true })[Symbol.asyncIterator]()
  const total = projectionReadAheadMax * 8
  for (let amount = 0; amount < total; amount++) await fixture.write('bank/ada', [['deposited', amount]])
  let taken = 0
  for (; taken < total; taken++) {
    const { value } = await events.next()
    expect(value).toMatchObject({ payload: taken })
    expect(handedOut() - taken).toBeLessThanOrEqual(projectionReadAheadMax + 1)
  }
  await events.return(undefined)
})

test('pages of large records become smaller', async () => {
  const fixture = new JournalFixture()
  const { journal, pages } = counted(fixture.journal)
  for (let index = 0; index < 40; index++) await fixture.write('a', [['grown', 'x'.repeat(1_000_000)]])
  await all(fixture.node(journal).events({}))
  expect(pages().at(-2)).toBeLessThanOrEqual(8)
})

test('starts at the oldest retained record and reports truncation', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 2)
  await fixture.write('bank/ada', [], {
    kind: 'snapshot',
    keepFrom: 1,
    commit: { state: { version: 1, data: 0 }, events: [['deposited', 1, 1]] },
  })
  await fixture.write('bank/ada', [['deposited', 3]], { keepFrom: 2 })
  const whole = fixture.node().events({ from: 2 })
  expect((await all(whole)).map(({ payload }) => payload)).toEqual([2, 3])
  expect(whole.truncated).toBe(false)
  await fixture.write('bank/ada', [], { kind: 'end' })
  const cut = fixture.node().events({})
  expect(cut.truncated).toBeUndefined()
  expect((await all(cut)).map(({ event, actor }) => [event, actor])).toEqual([
    ['deposited', 'bank/bob'],
    ['$forgotten', 'bank/ada'],
  ])
  expect(cut.truncated).toBe(true)
})

test('upcasts or drops old events', async () => {
  const fixture = new JournalFixture()
  await fixture.write('account/ada', [
    ['paid', 5, 1],
    ['noise', 0, 1],
    ['deposited', 3, 1],
    ['deposited', { cents: 7 }, 2],
  ])
  const upcast = ({ name, payload }: { name: string; payload: unknown }) =>
    name === 'paid' || name === 'deposited'
      ? { name: 'deposited', payload: { cents: (payload as number) * 100 } }
      : undefined
  const definition = {
    name: 'account',
    spec: { events: { deposited: () => undefined }, eventVersions: { deposited: 2 }, upcast },
  }
  const events = await all(fixture.node().events({ definition }))
  expect(events.map(({ event, payload, version }) => [event, payload, version])).toEqual([
    ['deposited', { cents: 500 }, 1],
    ['deposited', { cents: 300 }, 1],
    ['deposited', { cents: 7 }, 2],
  ])
  const own = fixture.node().events({ upcast: (event) => (event.name === 'noise' ? event : undefined) })
  expect((await all(own)).map(({ event }) => event)).toEqual(['noise'])
})

test('fails with the event position when an upcast throws', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  const upcast = (): never => {
    throw new RangeError('of no use')
  }
  await expect(all(fixture.node().events({ upcast }))).rejects.toMatchObject({
    code: 'upcast-failed',
    message:
      'Cannot read "deposited" of version 1 of "bank/ada" at position 1: its upcast threw RangeError: of no use',
  })
})

test('limits concurrent streams', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  const node = fixture.node()
  const open = Array.from({ length: eventStreamsMax }, () => node.events({})[Symbol.asyncIterator]())
  await Promise.all(open.map((stream) => stream.next()))
  await expect(all(node.events({}))).rejects.toMatchObject({ code: 'event-streams-full' })
  await open[0]!.return(undefined)
  expect(await all(node.events({}))).toHaveLength(1)
})

test('shutdown closes streams and rejects new ones', async () => {
  const fixture = new JournalFixture()
  const node = fixture.node()
  const waiting = all(node.events({ live: true }))
  await fixture.clock.settle()
  await node.close()
  expect(await waiting).toEqual([])
  expect(() => node.events({})).toThrow(expect.objectContaining({ code: 'projection-stopped' }))
})

test('a node without a journal has no events', () => {
  const node = new Projections({ clock: new JournalFixture().clock, durability: () => undefined })
  expect(() => node.events({})).toThrow(expect.objectContaining({ code: 'journal-missing' }))
})
