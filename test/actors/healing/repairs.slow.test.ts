// The breaker, the concurrency limit, messages that are set aside, and profiles.
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor } from 'troupe'
import { expect, test } from 'vitest'
import { ConcurrencyLimiter } from '../../../node/commands/admin/repair/concurrency-limiter.ts'
import { eventually, scratch, startHealing } from './support.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

test('a breaker refuses only the asks of the failing handler, and closes when that works again', async () => {
  await using loop = await startHealing()
  const counts = { isDown: true, calls: 0 }
  const shop = defineActor('shop', {
    on: {
      pay() {
        counts.calls++
        if (counts.isDown) throw new Fault('bank-down', 'The bank is down', { hint: 'Retry.' })
        return 'paid'
      },
      browse: () => 'items',
    },
  })
  const ref = await loop.node.spawn(shop, 'shop')
  await loop.call('healing run', { action: 'break-circuit', args: { definition: 'shop', code: 'bank-down' } })
  // Failures that begin while the action is verified would count as its harm, and undo it.
  await loop.incident(1, { status: 'resolved' })
  const pay = () => ref.ask('pay').catch(({ code }) => code)
  await eventually(async () => expect(await pay()).toBe('circuit-open'))
  const { calls } = counts
  for (let count = 0; count < 5; count++) ref.tell('pay')
  expect(await ref.ask('browse')).toBe('items')
  expect(counts.calls).toBe(calls + 5)
  counts.isDown = false
  await eventually(async () => expect(await pay()).toBe('paid'))
  expect(await Promise.all([pay(), pay()])).toEqual(['paid', 'paid'])
})

test('a durable timer retries a tick that a breaker refused', async () => {
  await using loop = await startHealing()
  const refusals = [new Fault('circuit-open', 'Refused', { hint: 'Retry.' })]
  const biller = defineActor('biller', {
    state: () => ({ bills: 0 }),
    events: { billed: (state) => void state.bills++ },
    on: {
      plan: (self) => self.after(1, 'bill', undefined, { durable: true }),
      bill: (self) => (refusals.length > 0 ? Promise.reject(refusals.pop()) : self.persist('billed')),
      bills: (self) => self.state.bills,
    },
  })
  const ref = await loop.node.spawn(biller, 'biller')
  await ref.ask('plan')
  await eventually(async () => expect(await ref.ask('bills')).toBe(1))
})

/** Returns the requests per second that 100 clients complete. Time is simulated. */
async function throughputOf(
  tookMs: (running: number) => number,
  limiter?: ConcurrencyLimiter,
): Promise<number> {
  const ends = new Map<number, (() => void)[]>()
  let [nowMs, running, done] = [0, 0, 0]
  async function client() {
    for (;;) {
      await limiter?.acquire()
      const ms = 10 * Math.ceil(tookMs(++running) / 10)
      await new Promise<void>(
        (resolve) => void ends.set(nowMs + ms, [...(ends.get(nowMs + ms) ?? []), resolve]),
      )
      running--
      done++
      limiter?.release(true, nowMs - ms, nowMs)
    }
  }
  for (let count = 0; count < 100; count++) void client()
  for (; nowMs < 120_000; nowMs += 10) {
    for (const resolve of ends.get(nowMs) ?? []) resolve()
    if (nowMs % 100 === 0) limiter?.adapt(nowMs)
    for (let turn = 0; turn < 4; turn++) await undefined
  }
  return done / 120
}

test.each([
  ['collapses under load', (running: number) => 100 * Math.max(1, running / 16) ** 2, 3],
  ['is slow however few requests it gets', () => 1_000, 0.9],
])('the concurrency limit suits a dependency that %s', async (_name, tookMs, gain) => {
  expect(await throughputOf(tookMs, new ConcurrencyLimiter())).toBeGreaterThan(
    gain * (await throughputOf(tookMs)),
  )
})

test('a concurrency limit runs every message once, also when the actors ask each other', async () => {
  await using loop = await startHealing()
  const relay: any = defineActor('relay', {
    on: { pass: (self, to?: string) => (to === undefined ? sleep(50, 1) : self.lookup(to).ask('pass')) },
  })
  const refs: any[] = []
  for (let key = 0; key < 64; key++) refs.push(await loop.node.spawn(relay, `r${key}`))
  const round = () =>
    Promise.all(refs.slice(0, 32).map((ref, key) => ref.ask('pass', `r${key + 32}`, { timeoutMs: 60_000 })))
  await eventually(async () => {
    const delayed = await loop.node.admin.guard([{ kind: 'limiter', definition: 'relay' }], 60_000)
    expect(await round().catch(() => [])).toHaveLength(32)
    expect(delayed).toEqual(['relay'])
  })
  expect(new Set(await round())).toEqual(new Set([1]))
})

test('sets the message of a hung handler aside, keeps it across a restart and replays it unchanged', async () => {
  await using folder = await scratch()
  const [seen, gate] = [[] as unknown[], { hangs: true }]
  const parser = defineActor('parser', {
    isDisposable: true,
    on: { parse: (_, job: any) => (job.isPoison && gate.hangs ? new Promise(() => {}) : seen.push(job)) },
  })
  const poison = {
    isPoison: true,
    at: new Date(5),
    bytes: new Uint8Array([1]),
    big: 2n ** 70n,
    tags: new Set(['a']),
  }
  {
    await using loop = await startHealing({ stuckMs: 100 }, folder.path)
    const ref = await loop.node.spawn(parser, 'parser')
    for (const job of [poison, { next: 1 }]) ref.tell('parse', job)
    await loop.incident(1, { status: 'resolved' })
    expect(seen).toEqual([{ next: 1 }])
  }
  gate.hangs = false
  await using loop = await startHealing({ stuckMs: 100 }, folder.path)
  const [{ id, ...message }] = await loop.call('healing messages')
  expect(message).toMatchObject({ actor: 'parser', message: 'parse' })
  await expect(loop.call('healing replay', { id })).rejects.toMatchObject({ code: 'actor-unknown' })
  const ref = await loop.node.spawn(parser, 'parser')
  await loop.call('healing replay', { id })
  expect(seen).toEqual([{ next: 1 }, poison])
  expect(await loop.call('healing messages')).toEqual([])

  gate.hangs = true
  for (const job of [{ isPoison: true, callback() {} }, {}]) ref.tell('parse', job)
  await loop.incident(2, { status: 'escalated', attempts: [{ outcome: 'failed' }] })
  expect(await loop.node.admin.actor(ref)).toMatchObject({ restarts: 0, waiting: 1 })
  await loop.node.admin.kill(ref)
})

test("a leak's incident names the function that allocates, and its chart keeps growing", async () => {
  await using loop = await startHealing({ mode: 'observe', leakBytes: 1e6 })
  const row = Array.from({ length: 20_000 }, () => 0.5)
  const hoard = defineActor('hoard', {
    state: () => ({ rows: [] as number[][] }),
    started: (self) => self.every(10, 'keepRow'),
    on: { keepRow: (self) => self.state.rows.push([...row]) },
  })
  await loop.node.spawn(hoard, 'hoard')
  const functions = expect.arrayContaining([expect.objectContaining({ name: 'keepRow' })])
  const { evidence } = await loop.incident(1, { profile: { kind: 'heap', functions } })
  await eventually(
    async () =>
      (await loop.call('healing incident', { id: 1 })).evidence.times.at(-1) > evidence!.times.at(-1)!,
  )
})
