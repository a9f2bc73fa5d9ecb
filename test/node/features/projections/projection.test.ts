// Tests event handling, checkpoints, failures and ownership of projections.
import { expect, test } from 'vitest'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { positionWaitsMax } from '../../../../node/features/projections/position-waits.ts'
import { projectionReadAheadMax } from '../../../../node/cluster/commit-feed/journal-reader.ts'
import { passedMax, stopMsMax, turnEventsMax } from '../../../../node/features/projections/projection.ts'
import { Projections, projectionsMax } from '../../../../node/features/projections/projections.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { counted, JournalFixture, sums } from './journal-fixture.ts'
import type { RecordedEvent } from '../../../../node/features/projections/recorded-event.ts'

test('applies existing and new events and reports its position', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 2)
  const totals = await fixture.node().project({ name: 'totals', ...sums })
  expect(totals.position).toBe(0)
  await totals.reached(2)
  expect(totals.state.sum).toBe(3)
  const later = totals.reached(4)
  await fixture.deposits(4)
  await later
  expect(totals).toMatchObject({
    state: { sum: 7 },
    applied: 3,
    skipped: 0,
    status: 'running',
    truncated: false,
  })
  await totals.reached()
  expect(totals.lag).toBe(0)
  await totals.stop()
  expect(totals).toMatchObject({ status: 'stopped', fault: undefined })
})

test('from now skips existing events, even after a crash before the first event', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  await fixture.node().project({ name: 'totals', from: 'now', ...sums })
  const next = fixture.crash()
  await fixture.deposits(2)
  const totals = await next.project({ name: 'totals', from: 'now', ...sums })
  await totals.reached()
  expect(totals.state.seen).toEqual([2])
})

test('applies filters', async () => {
  const fixture = new JournalFixture()
  await fixture.write('bank/ada', [['deposited', 1]], { tags: ['money'] })
  await fixture.write('bank/bob', [['deposited', 2]])
  await fixture.write('shop/eve', [['deposited', 4]], { tags: ['money'] })
  const node = fixture.node()
  const tagged = await node.project({ name: 'tagged', tags: ['money'], ...sums })
  const banks = await node.project({ name: 'banks', actor: 'bank/*', ...sums })
  const shops = await node.project({ name: 'shops', definition: { name: 'shop' }, ...sums })
  await Promise.all([tagged.reached(), banks.reached(), shops.reached()])
  expect([tagged, banks, shops].map(({ state }) => state.sum)).toEqual([5, 3, 4])
})

test('applies the final events of a deleted actor, then $forgotten', async () => {
  const fixture = new JournalFixture()
  const balances = await fixture.node().project({
    name: 'balances',
    state: () => new Map<string, number>(),
    on: {
      deposited(state, { actor, payload }: RecordedEvent<number>) {
        state.set(actor, (state.get(actor) ?? 0) + payload)
      },
      $forgotten(state, { actor }) {
        state.delete(actor)
      },
    },
  })
  await fixture.deposits(1, 2)
  await balances.reached()
  await fixture.write('bank/ada', [], { kind: 'end' })
  await balances.reached()
  expect([...balances.state]).toEqual([['bank/bob', 2]])
})

test('runs async handlers sequentially, holding one page and not blocking appends', async () => {
  const fixture = new JournalFixture()
  const { journal, handedOut } = counted(fixture.journal)
  let running = 0
  let release = (): void => undefined
  const slow = await fixture.node(journal).project({
    name: 'slow',
    state: () => ({ seen: [] as number[] }),
    on: {
      async deposited(state, { payload }: RecordedEvent<number>) {
        expect(++running).toBe(1)
        if (payload === 700) await new Promise<void>((resolve) => (release = resolve))
        running--
        expect(handedOut() - payload).toBeLessThanOrEqual(projectionReadAheadMax + 3)
        state.seen.push(payload)
      },
    },
  })
  const total = projectionReadAheadMax * 8
  for (let amount = 0; amount < total; amount++) await fixture.write('a', [['deposited', amount]])
  await fixture.clock.settle()
  expect(slow.state.seen).toHaveLength(700)
  expect(slow.lag).toBeGreaterThanOrEqual(total - 700)
  release()
  await slow.reached()
  expect(slow.state.seen).toEqual(Array.from({ length: total }, (_, index) => index))
})

test('rolls back and stops when a handler throws, and resumes there after a fix', async () => {
  const fixture = new JournalFixture()
  await fixture.write('bank/ada', [['deposited', 1]])
  await fixture.write('bank/bob', [
    ['deposited', 2],
    ['deposited', 0],
    ['deposited', 3],
  ])
  const node = fixture.node()
  const totals = await node.project({ name: 'totals', ...sums, on: { deposited: fragile } })
  const fault = await totals.ended
  expect(fault?.toJSON()).toMatchObject({
    code: 'projection-failed',
    message:
      'Cannot continue the projection "totals": at "deposited" of "bank/bob", position 2, it threw Error: nothing was paid',
    details: { projection: 'totals', position: 2, index: 1, actor: 'bank/bob', event: 'deposited' },
  })
  expect(totals).toMatchObject({ status: 'failed', state: { sum: 3, seen: [1, 2] }, applied: 2 })
  await expect(totals.reached(99)).rejects.toBe(fault)
  expect(node.list).toEqual([totals])
  const repaired = await node.project({ name: 'totals', ...sums })
  expect(repaired).toMatchObject({ position: 1, applied: 2 })
  await repaired.reached()
  expect(repaired.state).toEqual({ sum: 6, seen: [1, 2, 0, 3] })
  expect(node.list).toEqual([repaired])
})

test('rolls back, skips and counts failed events with onError skip', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 0, 2, 0, 0, 3)
  const totals = await fixture
    .node()
    .project({ name: 'totals', onError: 'skip', ...sums, on: { deposited: fragile } })
  await totals.reached()
  expect(totals).toMatchObject({
    state: { sum: 6, seen: [1, 2, 3] },
    applied: 3,
    skipped: 3,
    status: 'running',
  })
  expect(totals.lastSkipped).toMatchObject({ code: 'projection-failed', details: { position: 5 } })
  await totals.stop()
  const next = await fixture.node().project({ name: 'totals', ...sums })
  expect(next).toMatchObject({ skipped: 3, applied: 3 })
})

test('stops at or skips an unreadable record', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  const encode = fixture.codec.encode.bind(fixture.codec)
  Object.assign(fixture.codec, { encode: () => new Uint8Array([255, 1, 2]) })
  await fixture.deposits(2)
  Object.assign(fixture.codec, { encode })
  await fixture.deposits(3)
  const totals = await fixture.node().project({ name: 'totals', ...sums })
  expect(await totals.ended).toMatchObject({ code: 'projection-failed', details: { position: 2 } })
  const careless = await fixture.node().project({ name: 'totals', onError: 'skip', ...sums })
  await careless.reached()
  expect(careless).toMatchObject({ state: { seen: [1, 3] }, skipped: 1 })
})

test('falls back to the checkpoint when a handler fails during replay', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 2, 0)
  let calls = 0
  const totals = await fixture.node().project({
    name: 'totals',
    ...sums,
    on: {
      deposited(state: { sum: number; seen: number[] }, event: RecordedEvent<number>): void {
        if (++calls > 2) throw new Error('enough')
        sums.on.deposited(state, event)
      },
    },
  })
  expect(await totals.ended).toMatchObject({ code: 'projection-failed' })
  expect(totals).toMatchObject({ state: { seen: [] }, position: 0, applied: 0 })
})

test('an upcast that throws is a failure of its event', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  const upcast = (): never => {
    throw new Error('unknown shape')
  }
  const totals = await fixture.node().project({ name: 'totals', upcast, ...sums })
  expect(await totals.ended).toMatchObject({ code: 'projection-failed', cause: { code: 'upcast-failed' } })
})

test('checkpoints by event count, by time and on stop', async () => {
  const fixture = new JournalFixture()
  const totals = await fixture.node().project({ name: 'totals', saveEvents: 3, saveMs: 500, ...sums })
  const saved = async (): Promise<number> => (await fixture.journal.heads(undefined, 1))[0]?.seq ?? 0
  expect(await saved()).toBe(1)
  await fixture.deposits(1, 2)
  await fixture.clock.settle()
  expect(await saved()).toBe(1)
  await fixture.deposits(3)
  await fixture.clock.settle()
  expect(await saved()).toBe(2)
  await fixture.deposits(4)
  await fixture.clock.advance(499)
  expect(await saved()).toBe(2)
  await fixture.clock.advance(1)
  expect(await saved()).toBe(3)
  await fixture.clock.advance(60_000)
  expect(await saved()).toBe(3)
  await fixture.deposits(5)
  await totals.reached()
  await totals.stop()
  expect(await saved()).toBe(4)
  expect(await fixture.journal.heads('$projection', 1)).toMatchObject([
    { id: '$projection/totals', firstSeq: 4, seq: 4 },
  ])
  expect(fixture.clock.pendingAlarms).toBe(0)
})

test('periodically checkpoints past unmatched records', async () => {
  const fixture = new JournalFixture()
  const totals = await fixture.node().project({ name: 'totals', actor: 'bank/ada', ...sums })
  for (let amount = 0; amount < passedMax; amount++) await fixture.write('bank/bob', [['deposited', amount]])
  await totals.reached()
  await fixture.clock.settle()
  const next = await fixture.crash().project({ name: 'totals', actor: 'bank/ada', ...sums })
  expect(next.position).toBeGreaterThanOrEqual(passedMax)
})

test('yields to the event loop within a large record', async () => {
  const fixture = new JournalFixture(new SystemClock())
  await fixture.write(
    'a',
    Array.from({ length: turnEventsMax * 3 }, (_, amount) => ['deposited', amount] as const),
  )
  const totals = await fixture.node().project({ name: 'totals', ...sums })
  const seen: number[] = []
  const look = (): void => {
    seen.push(totals.applied)
    if (totals.applied < turnEventsMax * 3) fixture.clock.later(look)
  }
  look()
  await totals.reached()
  expect(seen).toContain(turnEventsMax)
  await totals.stop()
})

test('checkpoints do not trigger checkpoints of other projections', async () => {
  const fixture = new JournalFixture()
  const node = fixture.node()
  for (const name of ['a', 'b', 'c']) await node.project({ name, saveMs: 1, ...sums })
  await fixture.deposits(1)
  await fixture.clock.advance(1_000)
  expect(fixture.journal.tip - 1).toBe(3 + 1 + 3)
  expect(node.list.map(({ lag }) => lag)).toEqual([0, 0, 0])
})

test('fences an earlier instance of the same name', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  const first = await fixture.node().project({ name: 'totals', saveEvents: 1, ...sums })
  await first.reached()
  const second = await fixture.node().project({ name: 'totals', saveEvents: 1, ...sums })
  await fixture.deposits(2)
  expect(await first.ended).toMatchObject({ code: 'journal-fenced' })
  await second.reached()
  expect(second).toMatchObject({ status: 'running', state: { sum: 3 } })
  await second.stop()
  const third = await fixture.node().project({ name: 'totals', ...sums })
  expect(third.state.seen).toEqual([1, 2])
})

test('stops after the current handler and resumes mid-record', async () => {
  const fixture = new JournalFixture()
  // With tags, the interrupted record is the last of its page.
  const tags = ['money']
  const deposits = (...amounts: number[]): Promise<void> =>
    fixture.write(
      'a',
      amounts.map((amount) => ['deposited', amount] as const),
      { tags },
    )
  await deposits(1)
  await deposits(2)
  await deposits(3, 4, 5, 6)
  for (const last of [1, 4, 5, 6]) {
    const on = {
      deposited(state: { sum: number; seen: number[] }, event: RecordedEvent<number>): void {
        sums.on.deposited(state, event)
        if (event.payload === last) void totals.stop()
      },
    }
    const totals = await fixture.node().project({ name: 'totals', tags, ...sums, on })
    await totals.ended
    expect(totals.state.seen.at(-1)).toBe(last)
  }
  const next = await fixture.node().project({ name: 'totals', tags, ...sums })
  expect(next.state.seen).toEqual([1, 2, 3, 4, 5, 6])
})

test('rejects a duplicate name, even during startup', async () => {
  const fixture = new JournalFixture()
  const node = fixture.node()
  const first = node.project({ name: 'totals', ...sums })
  await expect(node.project({ name: 'totals', ...sums })).rejects.toMatchObject({ code: 'projection-taken' })
  await (await first).stop()
  expect(node.list).toEqual([])
  expect(await node.project({ name: 'totals', ...sums })).toMatchObject({ status: 'running' })
})

test.each([['journal-full'], ['journal-busy']])('continues after %s and checkpoints later', async (code) => {
  const fixture = new JournalFixture()
  const totals = await fixture.node().project({ name: 'totals', saveMs: 100, ...sums })
  await fixture.deposits(1)
  await totals.reached()
  fixture.journal.failNext(new Fault(code, 'Cannot keep it: no room', { hint: 'Wait.' }))
  await fixture.clock.advance(100)
  expect([totals.status, totals.fault?.code]).toEqual(['running', code])
  await fixture.clock.advance(100)
  expect([totals.status, totals.fault]).toEqual(['running', undefined])
  const next = await fixture.crash().project({ name: 'totals', ...sums })
  expect(next.state.seen).toEqual([1])
})

test('stops on unserializable state', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1)
  const totals = await fixture.node().project({
    name: 'totals',
    state: (): { kept: unknown } => ({ kept: null }),
    on: { deposited: (state) => void (state.kept = () => 1) },
    saveEvents: 1,
  })
  expect(await totals.ended).toMatchObject({ code: 'payload-unencodable' })
})

test('rebuilds for a higher version and rejects a lower one', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 2)
  const first = await fixture.node().project({ name: 'totals', ...sums })
  await first.reached()
  await first.stop()
  const second = await fixture.node().project({
    name: 'totals',
    version: 2,
    state: () => ({ count: 0 }),
    on: { deposited: (state) => void state.count++ },
  })
  await second.reached()
  expect(second).toMatchObject({ state: { count: 2 }, applied: 2 })
  await second.stop()
  await expect(fixture.node().project({ name: 'totals', ...sums })).rejects.toMatchObject({
    code: 'projection-outdated',
  })
})

test('reports a malformed checkpoint as damage', async () => {
  const fixture = new JournalFixture()
  await fixture.write('$projection/totals', [], { kind: 'whole', commit: { state: { version: 1, data: 7 } } })
  await expect(fixture.node().project({ name: 'totals', ...sums })).rejects.toMatchObject({
    code: 'journal-damaged',
  })
})

test('rejects a checkpoint beyond the journal tip', async () => {
  const fixture = new JournalFixture()
  const data = { next: 99, index: 0, applied: 0, skipped: 0, state: null }
  await fixture.write('$projection/totals', [], { kind: 'whole', commit: { state: { version: 1, data } } })
  await expect(fixture.node().project({ name: 'totals', ...sums })).rejects.toMatchObject({
    code: 'position-invalid',
    details: { position: 99, tip: 2 },
  })
})

test.each([
  [{ state: undefined }],
  [{ on: undefined }],
  [{ on: { deposited: 7 } }],
  [{ upcast: 7 }],
  [{ onError: 'retry' }],
  [{ version: 0 }],
  [{ saveEvents: 1.5 }],
  [{ saveMs: 3_600_001 }],
])('a spec with %o is refused', async (problem) => {
  const spec = { name: 'totals', ...sums, ...problem } as unknown as typeof sums & { name: string }
  await expect(new JournalFixture().node().project(spec)).rejects.toMatchObject({
    code: 'projection-invalid',
  })
})

test('rejects an invalid name, position or filter and cleans up', async () => {
  const node = new JournalFixture().node()
  await expect(node.project({ name: 'a/b', ...sums })).rejects.toMatchObject({ code: 'name-invalid' })
  await expect(node.project({ name: 'a', from: 7, ...sums })).rejects.toMatchObject({
    code: 'position-invalid',
  })
  await expect(node.project({ name: 'a', tags: [], ...sums })).rejects.toMatchObject({
    code: 'filter-invalid',
  })
  expect((await node.project({ name: 'a', ...sums })).status).toBe('running')
})

test('limits projections, evicting failed ones first', async () => {
  const fixture = new JournalFixture()
  const node = fixture.node()
  const failing = await node.project({ name: 'failing', ...sums, on: { deposited: fragile } })
  for (let index = 1; index < projectionsMax; index++) await node.project({ name: `p${index}`, ...sums })
  await expect(node.project({ name: 'more', ...sums })).rejects.toMatchObject({ code: 'projections-full' })
  await fixture.deposits(0)
  await failing.ended
  expect(await node.project({ name: 'more', ...sums })).toMatchObject({ status: 'running' })
  await node.close()
  expect(node.list).toEqual([])
})

test('rejects position waiters on stop and beyond the limit', async () => {
  const fixture = new JournalFixture()
  const totals = await fixture.node().project({ name: 'totals', ...sums })
  const waits = Array.from({ length: positionWaitsMax }, () => totals.reached(7))
  await expect(totals.reached(7)).rejects.toMatchObject({ code: 'projection-waits-full' })
  await expect(totals.reached(NaN)).rejects.toMatchObject({ code: 'position-invalid' })
  const [outcomes] = await Promise.all([Promise.allSettled(waits), totals.stop()])
  expect(outcomes.every((one) => one.status === 'rejected')).toBe(true)
  await expect(totals.reached(7)).rejects.toMatchObject({ code: 'projection-stopped' })
})

test('warns of a handler that has waited a minute, and of no other', async () => {
  const fixture = new JournalFixture()
  const { clock, journal, codec } = fixture
  await fixture.deposits(0, 59_000, 61_000)
  const warnings: string[] = []
  const projections = new Projections({
    clock,
    durability: () => ({ journal, codec }),
    warn: (message) => warnings.push(message),
  })
  const totals = await projections.project({
    name: 'totals',
    ...sums,
    on: {
      async deposited(_, { payload }: RecordedEvent<number>) {
        if (payload > 0) await new Promise((resolve) => clock.alarm(clock.now() + payload, resolve))
      },
    },
  })
  await clock.advance(300_000)
  expect(totals.applied).toBe(3)
  expect(warnings).toEqual([expect.stringContaining('waited a minute for its handler of "deposited"')])
})

test('abandons a hung handler on stop and replays from the checkpoint', async () => {
  const fixture = new JournalFixture()
  await fixture.deposits(1, 0)
  const stuck = await fixture.node().project({
    name: 'totals',
    ...sums,
    on: {
      deposited(state: { sum: number; seen: number[] }, event: RecordedEvent<number>): Promise<void> | void {
        sums.on.deposited(state, event)
        if (event.payload === 0) return new Promise(() => undefined)
      },
    },
  })
  await fixture.clock.settle()
  const stopping = stuck.stop()
  await fixture.clock.advance(stopMsMax)
  await stopping
  expect(stuck).toMatchObject({
    status: 'failed',
    fault: { code: 'projection-stopped' },
    state: { seen: [] },
  })
  const next = await fixture.node().project({ name: 'totals', ...sums })
  await next.reached()
  expect(next.state.seen).toEqual([1, 0])
})

test('shutdown rejects new projections and stops starting ones', async () => {
  const fixture = new JournalFixture()
  const node = fixture.node()
  const beginning = node.project({ name: 'totals', ...sums })
  await node.close()
  expect((await beginning).status).toBe('stopped')
  await expect(node.project({ name: 'more', ...sums })).rejects.toMatchObject({ code: 'projection-stopped' })
})

/** Throws after partly modifying the state. */
function fragile(state: { sum: number; seen: number[] }, event: RecordedEvent<number>): void {
  sums.on.deposited(state, event)
  if (event.payload === 0) throw new Error('nothing was paid')
}
