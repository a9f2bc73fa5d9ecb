// What default healing reports about its callers' failures, in simulated time.
import { Fault, defineActor } from 'troupe'
import { healing } from 'troupe/healing'
import { describe, expect, test } from 'vitest'
import { clusterFindings } from '../../../actors/healing/analyze/cluster-rules.ts'
import { FailureWindows } from '../../../actors/healing/analyze/failure-windows.ts'
import { ServiceErrors } from '../../../actors/healing/analyze/service-errors.ts'
import { defaults } from '../../../bench/healing/healthy-day.ts'
import { outages, runOutage } from '../../../bench/healing/outages.ts'
import { simulateNode } from '../../../bench/healing/simulated-node.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'

const shop = defineActor('shop', {
  on: {
    buy: (_, code?: string) => code && Promise.reject(new Fault(code, `It says ${code}`, { hint: 'Wait.' })),
  },
})

describe.each([250, 5_000])('with a request every %i ms', (everyMs) => {
  test.each(Object.keys(outages))('an outage alerts in time, at most twice, and ends: %s', async (name) => {
    const { alertedMs, alerts, incidents } = await runOutage(outages[name], everyMs)
    expect(alertedMs).toBeGreaterThan(0)
    expect(alertedMs).toBeLessThanOrEqual(Math.max(30_000, 10 * everyMs))
    expect(alerts.length, alerts.join('\n')).toBeLessThanOrEqual(2)
    expect(JSON.stringify(incidents)).toContain('shop')
    expect(
      incidents.filter(({ closedMs }) => closedMs === undefined).map(({ cause }) => cause.summary),
    ).toEqual([])
  })
})

test.each([60, 100])('%i percent "sold out" does not alert, and does not hide errors', async (percent) => {
  await using simulation = await simulateNode()
  const random = seededRandom(1)
  let error: string | undefined = undefined
  simulation.every(200, (id) =>
    simulation.node
      .entity(shop, `k${id % 9}`)
      .ask('buy', error ?? (random.integer(100) < percent ? 'sold-out' : undefined)),
  )
  await simulation.run(200)
  expect(await simulation.incidents()).toEqual([])
  error = 'bank-down'
  await simulation.run(15)
  expect(simulation.alerts).toMatchObject([
    { severity: 'critical', title: expect.stringContaining('bank-down') },
  ])
})

test.each([
  ['no-database', 5_000],
  ['api-key-invalid', 250],
  ['bucket-not-found', 1_000],
  ['access-denied', 1_000],
])('warns of an operation that has only answered %s, asked every %i ms', async (first, everyMs) => {
  await using simulation = await simulateNode()
  let code: string | undefined = first
  await simulation.run(2)
  simulation.every(everyMs, (id) => simulation.node.entity(shop, `k${id % 9}`).ask('buy', code))
  await simulation.run(Math.max(30, everyMs / 100))
  expect(simulation.alerts[0]).toMatchObject({ severity: 'warning', title: expect.stringContaining(code) })
  await simulation.run(80)
  expect(simulation.alerts.length).toBeLessThanOrEqual(2)
  code = undefined
  await simulation.run(60)
  expect(await simulation.incidents()).toMatchObject([{ status: 'resolved', attempts: [] }])
})

test.each([250, 5_000])(
  'reports a command that hangs from its first call, called every %i ms',
  async (everyMs) => {
    await using simulation = await simulateNode()
    const gate = Promise.withResolvers<void>()
    const request = await outages['hung command']!(simulation.node, { hang: () => gate.promise } as any)
    await simulation.run(2)
    simulation.every(everyMs, request)
    await simulation.run(Math.max(30, everyMs / 100))
    gate.resolve()
    expect(simulation.alerts[0]).toMatchObject({
      severity: 'warning',
      title: expect.stringContaining('No call of'),
    })
  },
)

test('a dismissed operation that only refuses stays quiet', () => {
  const errors = new ServiceErrors(new Map(), [])
  const failure: any = { code: 'shop-shut', message: '', path: 'shop/1', sender: null, count: 1 }
  const run = () =>
    Array.from({ length: 100 }, () =>
      errors.add([{ subject: 'shop', name: 'buy', succeeded: 0, failures: [failure] }]),
    ).flat()
  errors.accept(run().at(-1)!)
  expect(run()).toEqual([])
})

test.each([
  [1, 5],
  [1, 30],
  [1, 70],
  [20, 1],
  [20, 30],
  [20, 90],
])('%i requests per sample, of which %i percent are refused at random, breach nothing', (count, percent) => {
  const [windows, random] = [new FailureWindows(false), seededRandom(percent)]
  let breaches = 0
  for (let sample = 0; sample < 5_000; sample++) {
    const failed = Array.from({ length: count }).filter(() => random.integer(100) < percent).length
    windows.add({ good: count - failed, failed })
    breaches += Number(windows.breach !== undefined)
  }
  expect(breaches).toBe(0)
})

test.each([true, false])(
  'reports a partial failure while it lasts, also under a new leader; error: %s',
  (isError) => {
    let errors = new ServiceErrors(new Map(), [])
    const failure: any = { code: 'x', message: '', path: 'order/1', sender: null, isError }
    const run = (samples: number, count: number) =>
      Array.from({ length: samples }, () =>
        errors.add([
          { subject: 'order', name: 'place', succeeded: 50 - count, failures: [{ ...failure, count }] },
        ]),
      )
    expect(run(300, 1).flat()).toEqual([])
    const open = run(300, 15).at(-1)!
    expect(open).toMatchObject([{ severity: 'warning', isConfirmed: true }])
    const stored = new Map(errors.takeUnsaved())
    for (const causes of [[], open]) {
      errors = new ServiceErrors(stored, causes)
      expect(errors.add([])).toEqual(causes)
      expect(run(100, 15).at(-1)).toHaveLength(1)
      expect(run(10, 1).at(-1)).toEqual([])
    }
  },
)

test('a warning that becomes an outage alerts again', async () => {
  await using simulation = await simulateNode()
  let failing = 0
  simulation.every(100, (id) =>
    simulation.node.entity(shop, `k${id % 7}`).ask('buy', id % 5 < failing ? 'bank-down' : undefined),
  )
  for (failing of [0, 1, 5]) await simulation.run(40)
  expect(simulation.alerts.map(({ severity }) => severity)).toEqual(['warning', 'critical'])
})

test('a full table of incidents or of terminated actors hides no new failure', async () => {
  await using simulation = await simulateNode()
  const { node, alerts } = simulation
  for (const [name, count] of [
    ['many', 120],
    ['one', 1],
  ] as const) {
    const fragile = defineActor(name, {
      started: (self) => self.after(1, 'fail'),
      on: { fail: () => JSON.parse(name) },
    })
    for (let id = 0; id < count; id++) await node.spawn(fragile, `${name}-${id}`)
    await simulation.run(20)
    expect(alerts.filter(({ title }) => new RegExp(`${name}-\\d+ has terminated`).test(title))).toHaveLength(
      1,
    )
  }
  for (let id = 0; id < 95; id++) healing(node).addSensor({ name: `s${id}`, read: () => 1, above: 0 })
  await simulation.run(10)
  simulation.every(200, () => node.entity(shop, 'k').ask('buy', 'bank-down'))
  await simulation.run(20)
  expect(alerts.filter(({ title }) => title.includes('bank-down'))).toHaveLength(1)
})

test.each(['errors', 'error-rate', 'service-errors', 'shop', 'shops/one', 'shops', 'all'])(
  'the silence "%s" holds failures back',
  async (match) => {
    await using simulation = await simulateNode()
    const ref = await simulation.node.spawn(shop, 'shops/one')
    await ref.ask('buy')
    await simulation.node.apps.call('healing silence', { match, duration: 60_000 })
    simulation.every(200, () => ref.ask('buy', 'bank-down'))
    await simulation.run(20)
    expect([(await simulation.incidents()).length, simulation.alerts]).toEqual([1, []])
  },
)

test('refuses a silence that can match nothing', async () => {
  await using simulation = await simulateNode()
  for (const match of ['node_down', 'nodedown', '*', 'shop/*', 'critical', 'a@local'])
    await expect(simulation.node.apps.call('healing silence', { match, duration: 1 })).rejects.toThrow(
      'Cannot silence',
    )
})

test('the loss of an untrusted node is a warning', () => {
  const lost = ['laptop', 'server'].map((name) => ({ name, why: 'silent' }))
  const findings = clusterFindings({ nodes: [], lost, untrusted: new Set(['laptop']) } as any, defaults)
  expect(findings.map(({ severity }) => severity)).toEqual(['warning', 'critical'])
})

test('silence does not resolve an outage, and successes do', async () => {
  await using simulation = await simulateNode()
  for (const [code, status] of [
    ['bank-down', 'voting'],
    [undefined, 'resolved'],
  ]) {
    const traffic = simulation.every(100, (id) =>
      simulation.node.entity(shop, `k${id % 15}`).ask('buy', code),
    )
    await simulation.run(20)
    traffic[Symbol.dispose]()
    await simulation.run(100)
    expect(await simulation.incidents()).toMatchObject([
      { status, cause: { kind: 'service-errors', subject: 'shop' } },
    ])
  }
})

test('blames the dependency and not its callers, restarts nothing, and skips what is expected or ignored', async () => {
  await using simulation = await simulateNode({ expectedFaults: ['card-unavailable'], ignore: ['scratch'] })
  const { node } = simulation
  const bank = await node.spawn(shop, 'bank')
  const cart = defineActor('cart', { on: { pay: () => bank.ask('buy', 'bank-down') } })
  const [card, scratch] = ['card', 'scratch'].map((name): any => defineActor(name, (shop as any).spec))
  simulation.every(100, (id) =>
    Promise.all([
      node.entity(cart, `k${id % 3}`).ask('pay'),
      (node.entity(card, 'k') as any).ask('buy', 'card-unavailable'),
      (node.entity(scratch, 'k') as any).ask('buy', 'disk-down'),
    ]),
  )
  await simulation.run(40)
  expect(await simulation.incidents()).toMatchObject([
    {
      cause: { subject: 'shop' },
      effects: [expect.stringContaining('cart')],
      options: [{ action: 'break-circuit' }],
    },
  ])
})

test.each([
  ['ask', 'ask-expired'],
  ['tell', 'No order actor has completed'],
])('reports handlers that hang on a new actor for each %s, and ends none', async (kind, text) => {
  await using simulation = await simulateNode()
  const gate = Promise.withResolvers<void>()
  const order = defineActor('order', {
    isDisposable: true,
    on: { place: (_, key: number) => key > 0 && gate.promise },
  })
  simulation.every(200, (id) => simulation.node.entity(order, `k${id}`)[kind]('place', id))
  await simulation.run(60)
  gate.resolve()
  await simulation.run(40)
  expect(await simulation.incidents()).toMatchObject([
    { status: 'resolved', attempts: [], cause: { summary: expect.stringContaining(text) } },
  ])
})
