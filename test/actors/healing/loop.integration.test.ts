// The healing loop on one node, through its commands and extension points.
import { defineActor, defineApp, definePool } from 'troupe'
import { governance } from 'troupe/governance'
import { healingSetting } from 'troupe/healing'
import { ledger } from 'troupe/ledger'
import { expect, test } from 'vitest'
import { eventsOf, eventually, scratch, startHealing, startReceiver } from './support.ts'

const leaky = defineActor('leaky', {
  isDisposable: true,
  state: () => ({ kept: [] as string[] }),
  on: {
    leak: (self) => self.every(5, 'add'),
    add: (self) => self.state.kept.push('x'.repeat(10_000)),
    count: (self) => self.state.kept.length,
  },
})

/** A sensor above its limit, and an action that resets it. */
function pressure({ healing }, action = {}, actions: object[] = [{ action: 'vent' }]) {
  const gauge = { value: 20, runs: 0 }
  const run = () => Object.assign(gauge, { value: 0, runs: gauge.runs + 1 })
  healing.addAction({ name: 'vent', risk: 'low', run, ...action })
  healing.addSensor({ name: 'pressure', read: () => gauge.value, above: 10, actions })
  return gauge
}

test('restarts a leaking actor, verifies it, records it and cites it later', async () => {
  using model = await startReceiver()
  await using loop = await startHealing({
    leakBytes: 500_000,
    model: { url: `${model.url}/v1`, model: 'm', apiKey: 'k' },
  })
  await loop.call('healing runbook add', { name: 'leaks', file: '\uFEFF# Memory leaks\r\nRestart it.' })
  await loop.call('healing runbook add', { name: 'tls', file: 'Renew the certificate.' })
  const ref = await loop.node.spawn(leaky, 'cache')
  ref.tell('leak')
  const first = await loop.incident(1, { status: 'resolved', cause: { kind: 'leak', subject: 'cache' } })
  expect(await ref.ask('count')).toBe(0)
  expect(eventsOf(first)).toEqual(['detected', 'approved', 'started', 'applied', 'verified', 'resolved'])
  expect(first.options.map(({ action }) => action)).toEqual(['restart', 'suspend'])
  const entries = await ledger(loop.node).entries({ kind: 'healing.' })
  expect(entries.map(({ index }) => index).toReversed()).toEqual(first.ledger)

  ref.tell('leak')
  await loop.incident(2, { status: 'resolved' })
  model.reply.body = { choices: [{ message: { content: 'See [runbook:leaks][incident:99].' } }] }
  expect(await loop.call('healing explain')).toMatchObject({
    citations: [{ id: 'runbook:leaks', title: 'Memory leaks' }, { id: 'incident:1' }],
    summary: 'See [runbook:leaks].',
  })
  expect(model.requests[0]).toMatchObject({
    url: '/v1/chat/completions',
    headers: { authorization: 'Bearer k' },
  })
  model.reply.status = 500
  expect(await loop.call('healing explain', { about: 'the "certificate' })).toMatchObject({
    citations: [{ id: 'runbook:tls' }],
    summaryError: expect.stringContaining('HTTP 500'),
  })
})

test('refused ballots are no symptom', async () => {
  await using loop = await startHealing()
  const { id } = await governance(loop.node).propose({ title: 'Lunch' })
  const untilMs = performance.now() + 1_000
  while (performance.now() < untilMs) {
    const ballot = {
      proposal: id,
      voter: 'stranger',
      choice: 'yes',
      votes: 1,
      reason: '',
      signature: 'x',
    } as const
    await expect(governance(loop.node).submit(ballot)).rejects.toMatchObject({ code: 'ballot-ineligible' })
  }
  expect(await loop.call('healing incidents')).toEqual([])
})

test('a protected actor needs a vote, and an ignored one is left alone', async () => {
  await using loop = await startHealing({ leakBytes: 500_000, protect: ['carts'], ignore: ['scratch'] })
  for (const name of ['scratch/a', 'carts/a']) (await loop.node.spawn(leaky, name)).tell('leak')
  await loop.vote(1, 'no')
  await loop.incident(1, { attempts: [{ outcome: 'rejected' }, { phase: 'voting' }] })
  expect(await loop.call('healing incidents')).toMatchObject([{ subject: 'carts/a' }])
  expect(await loop.node.admin.actor('carts/a')).toMatchObject({ restarts: 0 })
})

test('only plans in observe mode, and respects the cooldown', async () => {
  await using loop = await startHealing({ mode: 'observe', cooldownMs: 600_000 })
  const gauge = pressure(loop)
  await loop.incident(1, {
    waitingFor: 'Healing is in observe mode',
    options: [{ action: 'vent' }],
    attempts: [],
  })
  await loop.call('healing mode', { mode: 'auto' })
  await loop.incident(1, { status: 'resolved' })
  gauge.value = 20
  await loop.incident(2, { waitingFor: expect.stringContaining('cooldown') })
  expect(gauge.runs).toBe(1)
  expect(await loop.call('healing dismiss', { id: 2 })).toMatchObject({ status: 'dismissed' })
})

test('needs a vote beyond the budget and to raise it, and withdraws a needless proposal', async () => {
  await using loop = await startHealing({ budget: 0 })
  const gauge = pressure(loop)
  const { attempts } = await loop.incident(1, { status: 'voting', waitingFor: expect.any(String) })
  gauge.value = 0
  await loop.incident(1, { status: 'resolved', attempts: [{ outcome: 'cancelled' }] })
  expect(await loop.call('proposal show', { id: attempts[0].id })).toMatchObject({ status: 'withdrawn' })
  await loop.call('healing budget', { budget: 1 })
  expect(await loop.call('healing status')).toMatchObject({ budget: 0 })
  await loop.vote(2, 'yes')
  await loop.incident(2, { status: 'resolved' })
  gauge.value = 20
  await loop.incident(3, { status: 'resolved', attempts: [{ approval: 'budget' }] })
  gauge.value = 20
  await loop.incident(4, { status: 'voting' })
  expect(gauge.runs).toBe(1)
})

test('undoes an action that makes things worse, and ranks it lower afterwards', async () => {
  await using loop = await startHealing({ risk: { configure: 'low' } })
  const gauge = { value: 20 }
  loop.healing.addAction({ name: 'vent', risk: 'low', cost: 0.9, run: () => (gauge.value = 0) })
  loop.healing.addSensor({
    name: 'pressure',
    read: async () => gauge.value * Number((await healingSetting(loop.node, 'factor')) ?? 1),
    above: 10,
    actions: [{ action: 'configure', args: { key: 'factor', value: 5 } }, { action: 'vent' }],
  })
  await loop.incident(1, { status: 'resolved', attempts: [{ outcome: 'harmful' }, { outcome: 'succeeded' }] })
  expect(await healingSetting(loop.node, 'factor')).toBeUndefined()
  gauge.value = 20
  await loop.incident(2, { status: 'resolved', attempts: [{ option: { action: 'vent' } }] })
})

test('escalates when actions hang or do not exist, despite a broken sensor', async () => {
  await using loop = await startHealing()
  loop.healing.addSensor({ name: 'broken', read: () => Promise.reject(new Error('no data')), above: 0 })
  await loop.incident(1, { status: 'escalated', attempts: [] })
  pressure(loop, { timeoutMs: 20, run: () => new Promise(() => {}) }, [
    { action: 'typo' },
    { action: 'vent' },
  ])
  const incident = await loop.incident(2, { status: 'escalated', attempts: [{ outcome: 'failed' }] })
  expect(incident.timeline.at(-2)?.text).toBe('Timed out after 20 ms')
})

test('the off switch interrupts an action and refuses requests', async () => {
  await using loop = await startHealing()
  const started = Promise.withResolvers<AbortSignal>()
  pressure(loop, { run: ({ signal }) => new Promise(() => started.resolve(signal)) })
  const signal = await started.promise
  await loop.call('healing mode', { mode: 'off' })
  await loop.incident(1, { attempts: [{ outcome: 'failed' }] })
  expect(signal.aborted).toBe(true)
  await expect(loop.call('healing run', { action: 'vent' })).rejects.toMatchObject({ code: 'healing-off' })
})

test.each([
  [false, 'escalated', 0],
  [true, 'resolved', 1],
])(
  'after a restart, an interrupted action with isIdempotent %s is %s',
  async (isIdempotent, status, runs) => {
    await using folder = await scratch()
    {
      await using loop = await startHealing({}, folder.path)
      pressure(loop, { run: () => new Promise(() => {}) })
      await loop.incident(1, { status: 'running' })
    }
    await using loop = await startHealing({}, folder.path)
    const gauge = pressure(loop, { isIdempotent })
    await loop.incident(1, { status })
    expect(gauge.runs).toBe(runs)
  },
)

test('applies a rule to an application metric, and compacts a full disk', async () => {
  await using loop = await startHealing({ diskPercent: 0, rules: [{ metric: 'jobs', above: 5 }] })
  const values = [{ labels: { queue: 'mail' }, value: 9 }]
  const disk = await loop.incident(1, { status: 'escalated', attempts: [{ outcome: 'ineffective' }] })
  expect(disk.options).toMatchObject([{ action: 'compact' }])
  await loop.node.apps.add(
    defineApp({ name: 'jobs', metrics: () => [{ name: 'jobs', help: '', type: 'gauge', values }] }),
  )
  await loop.incident(2, { cause: { summary: 'jobs{queue=mail} on local is 9, above 5' } })
})

test('restores the size of a restarted pool', async () => {
  await using loop = await startHealing()
  const pool = await loop.node.spawn(definePool('pool', { worker: leaky, size: 2 }), 'pool')
  await loop.call('healing run', { action: 'resize', args: { actor: 'pool', size: 5 } })
  await loop.incident(1, { status: 'resolved' })
  await loop.node.admin.restart(pool)
  await loop.incident(2, { status: 'resolved', cause: { kind: 'pool-reset' } })
  expect(await pool.ask('poolStatus')).toMatchObject({ size: 5 })
})

test('sends one firing and one resolved alert to each target, also after an outage', async () => {
  using healthy = await startReceiver()
  using failing = await startReceiver()
  failing.reply.status = 503
  await using loop = await startHealing({
    alerts: [healthy, failing].map(({ url }) => ({ type: 'webhook', url })),
  })
  pressure(loop)
  await loop.incident(1, { status: 'resolved' })
  failing.reply.status = 200
  for (const { requests } of [failing, healthy]) {
    const accepted = () => requests.filter(({ status }) => status === 200).map(({ body }) => body.status)
    await eventually(() => expect(accepted()).toEqual(['firing', 'resolved']))
  }
})

test('refuses bad requests and unsigned changes', async () => {
  await using loop = await startHealing()
  for (const [name, input, code] of [
    ['run', { action: 'nope' }, 'action-unknown'],
    ['run', { action: 'resize', args: { actor: 'a', size: -1 } }, 'setting-invalid'],
    ['run', { action: 'compact', args: [] }, 'setting-invalid'],
    ['upgrade', { release: 'v2' }, 'provider-missing'],
    ['rollback', {}, 'release-unknown'],
    ['incident', { id: 9 }, 'incident-unknown'],
    ['series', { name: 'nope' }, 'series-unknown'],
    ['runbook add', { name: 'a', file: 'x'.repeat(70_000) }, 'runbook-invalid'],
  ] as const)
    await expect(loop.call(`healing ${name}`, input)).rejects.toMatchObject({ code })
  await expect(
    loop.node.apps.call('ask', { actor: 'healing/store', message: 'commit' }),
  ).rejects.toMatchObject({ code: 'message-forbidden' })
  await expect(startHealing({ checks: [{ name: 'a' }] })).rejects.toThrow(
    /checks\[0\]: it must have either url or pidFile/,
  )
})

test("a node's name leads to its actor, which reports its health", async () => {
  await using loop = await startHealing({ mode: 'observe' })
  const { name } = loop.node
  const { path } = await loop.call('info', { actor: name })
  const reports = (status) =>
    eventually(async () => expect(await loop.node.lookup(path).ask('status')).toMatchObject(status))
  await reports({ name, health: 'ok', load: expect.any(Number), runsLoop: true })
  pressure(loop)
  await reports({ health: 'warning', problems: [expect.stringContaining('pressure')] })
})
