// Tests exactly-once application across stops and crashes.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { all, JournalFixture } from './journal-fixture.ts'
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { Projection } from '../../../../node/features/projections/projection.ts'
import type { Projections } from '../../../../node/features/projections/projections.ts'
import type { RecordedEvent } from '../../../../node/features/projections/recorded-event.ts'

type Seen = Projection<{ seen: string[] }>

const saveMs = 50

test('applies each event exactly once after a crash at any step', async () => {
  let steps = 0
  for (let lastStep = 1; ; lastStep++) {
    const fixture = new JournalFixture()
    const dying = mortal(fixture.journal, lastStep)
    const node = fixture.node(dying.journal)
    const beginning = begin(node)
    await fixture.clock.settle()
    await write(fixture, 5)
    await fixture.clock.advance(saveMs)
    await write(fixture, 4)
    await fixture.clock.settle()
    // Not awaited: a crashed journal never responds.
    void beginning.then((projection) => projection.stop())
    await fixture.clock.settle()
    const isDead = dying.isDead()
    const next = await begin(fixture.crash())
    await next.reached()
    expect(next.state.seen, `died at step ${lastStep}`).toEqual(await keysOf(fixture))
    steps = lastStep
    if (!isDead) break
  }
  expect(steps).toBeGreaterThan(15)
})

test('random appends, stops, crashes and failures of saves: in the end the state is a fold over all events', async () => {
  const step = fc.oneof(
    fc.record({
      do: fc.constant('append' as const),
      actor: fc.nat(3),
      events: fc.integer({ min: 1, max: 4 }),
    }),
    fc.record({ do: fc.constantFrom('start', 'stop', 'crash', 'turn', 'wait', 'lose', 'keep') }),
  )
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 40 }), async (steps) => {
      const fixture = new JournalFixture()
      const life: Incarnation = { node: fixture.node(), projection: undefined }
      for (const one of steps) {
        if ('actor' in one) await append(fixture, `actor/${one.actor}`, one.events)
        else await take(fixture, life, one.do)
      }
      const last = await begin(fixture.crash())
      await last.reached()
      expect(last.state.seen).toEqual(await keysOf(fixture))
      expect(last.applied).toBe(last.state.seen.length)
    }),
    { numRuns: 150 },
  )
})

interface Incarnation {
  node: Projections
  projection: Seen | undefined
}

async function take(fixture: JournalFixture, life: Incarnation, what: string): Promise<void> {
  const { projection } = life
  if (what === 'turn') await fixture.clock.settle()
  if (what === 'wait') await fixture.clock.advance(saveMs)
  if (what === 'start' && projection === undefined) life.projection = await begin(life.node)
  if (what === 'stop') {
    await projection?.stop()
    life.projection = undefined
  }
  if (what === 'lose' || what === 'keep') {
    fixture.journal.failNext(
      new Fault('journal-failed', 'Cannot keep it', { hint: 'Wait.', outcome: 'unknown' }),
      what === 'keep',
    )
    await fixture.clock.advance(saveMs)
  }
  if (!['lose', 'keep', 'crash'].includes(what)) return
  life.node = fixture.crash()
  life.projection = undefined
}

function begin(node: Projections): Promise<Seen> {
  return node.project({
    name: 'seen',
    saveEvents: 3,
    saveMs,
    state: () => ({ seen: [] as string[] }),
    on: {
      happened(state, event: RecordedEvent<number>) {
        state.seen.push(keyOf(event))
        // Every other handler is async.
        return event.payload % 2 === 0 ? Promise.resolve() : undefined
      },
    },
  })
}

/** Cycles through records of one, two and three events. */
async function write(fixture: JournalFixture, count: number): Promise<void> {
  for (let index = 0; index < count; index++) await append(fixture, `actor/${index % 3}`, 1 + (index % 3))
}

async function append(fixture: JournalFixture, id: string, count: number): Promise<void> {
  await fixture.write(
    id,
    Array.from({ length: count }, (_, index) => ['happened', index] as const),
  )
}

async function keysOf(fixture: JournalFixture): Promise<string[]> {
  return (await all(fixture.node().events({}))).map(keyOf)
}

function keyOf({ position, index, actor, seq }: RecordedEvent): string {
  return `${position}.${index} ${actor} ${seq}`
}

/** A journal that hangs after a number of steps. The last operation may or may not take effect. */
function mortal(journal: Journal, stepsMax: number): { readonly journal: Journal; isDead(): boolean } {
  let steps = 0
  const isAlive = (): boolean => ++steps < stepsMax
  const never = new Promise<never>(() => undefined)
  const through = async <T>(work: () => Promise<T>): Promise<T> => {
    if (!isAlive()) return never
    const result = await work()
    return isAlive() ? result : never
  }
  const dying: Pick<Journal, 'recover' | 'feed' | 'append' | 'release'> = {
    recover: (id, epoch, takeRecords) => through(() => journal.recover(id, epoch, takeRecords)),
    feed: (from, options) => through(() => journal.feed(from, options)),
    append: (one, done) => {
      if (!isAlive()) return
      journal.append(one, (fault) => {
        if (isAlive()) done(fault)
      })
    },
    release: (id, epoch) => journal.release(id, epoch),
  }
  const own = new Proxy(journal, {
    get: (target, key) => {
      if (Object.hasOwn(dying, key)) return Reflect.get(dying, key) as unknown
      const value: unknown = Reflect.get(target, key, target)
      return typeof value === 'function' ? (value.bind(target) as unknown) : value
    },
  })
  return { journal: own, isDead: () => steps >= stepsMax }
}
