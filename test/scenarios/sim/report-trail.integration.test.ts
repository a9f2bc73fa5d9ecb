// A report follows a wrong number or id to the entity in which it went wrong, and accuses no line that only passed it on.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, Fault } from 'troupe'
import { simulateApp } from 'troupe/testing'

type Crate = { id: string; kg: number }

const source = readFileSync(import.meta.filename, 'utf8').split('\n')
const lineOf = (mark: string) =>
  1 + source.findIndex((line) => line.endsWith(`// ${mark}`) || line.includes(`/* ${mark} */`))
const uuid = (n: number) => `${n}3b1c9de-52a4-4c07-9d18-6e0a7b44c2f${n}`
const reliable = { reliable: true }

function orchard(bug: string) {
  const lot = defineEntity('lot', {
    state: () => ({ crates: [] as string[], grossCents: 0, rentCents: 0, isSold: false }),
    on: {
      offer(self, { crates, netCents }: { crates: string[]; netCents: number }) {
        self.state.crates = crates
        self.state.grossCents = netCents * 1.5
        self.after(2_000, 'rent')
      },
      sell(self) /* sell */ {
        self.state.isSold = true
        if (bug !== 'rent') self.cancel('rent')
      },
      rent: ({ state }) => void (state.rentCents = 700), // rent
      get: ({ state }) => state,
    },
  })
  const shed = defineEntity('shed', {
    state: () => ({ crates: [] as Crate[], pickedKg: 0 }),
    on: {
      pick({ state }, crate: Crate) {
        state.crates.push(crate)
        state.pickedKg += crate.kg
      },
      weigh({ state }, { id, kg }: Crate) /* total */ {
        const crate = state.crates.find((one) => one.id === id)!
        if (bug !== 'total') state.pickedKg += kg - crate.kg
        crate.kg = kg
      },
      reject({ state }, id: string) {
        const at = state.crates.findIndex((one) => one.id === id)
        state.pickedKg -= state.crates[at]!.kg
        state.crates.splice(at, bug === 'dropped' ? 2 : 1) // dropped
      },
      ship(self, key: string) /* kept */ {
        const { crates, pickedKg } = self.state
        const kg = bug === 'amount' ? pickedKg : crates.reduce((sum, one) => sum + one.kg, 0)
        const offer = { crates: crates.map(({ id }) => id), netCents: 20 * kg }
        self.entity(lot, key).tell('offer', offer, reliable) // amount
        if (bug !== 'kept') self.state.crates = []
      },
      get: ({ state }) => state,
    },
  })
  return { lot, shed }
}

async function reportOf(bug: string) {
  const { lot, shed } = orchard(bug)
  const report = await simulateApp(
    defineApp({
      name: 'orchard',
      entities: [lot, shed],
      access: { lot: { role: 'user', messages: ['sell'] } },
    }),
    {
      seeds: 1,
      only: [],
      troubleMs: 100,
      shrinkMs: 0,
      async setup({ node }) {
        const own = node.entity(shed, 'north')
        for (const [n, kg] of [11, 14, 17].entries()) await own.ask('pick', { id: uuid(n), kg })
        await own.ask('weigh', { id: uuid(0), kg: 19 })
        await own.ask('reject', uuid(1))
        await own.ask('ship', 'first')
        await own.ask('pick', { id: uuid(3), kg: 23 })
        await own.ask('ship', 'second')
      },
      async workload({ as, sleep }) {
        await sleep(500)
        for (const key of ['first', 'second']) await as('ada').entity('lot', key).ask('sell')
        await sleep(4_000)
      },
      async check({ node }) {
        expect((await node.entity(shed, 'north').ask('get')).pickedKg).toBe(59)
        const lots = await Promise.all(['first', 'second'].map((key) => node.entity(lot, key).ask('get')))
        expect(lots.flatMap(({ crates }) => crates)).toEqual([0, 2, 3].map(uuid))
        const { grossCents, rentCents } = await node.entity(lot, 'second').ask('get')
        expect(grossCents).toBe(bug === 'test' ? 650 : 690)
        expect(690).toBe(grossCents + rentCents)
      },
    },
  ).then(
    () => 'passed',
    ({ message }) => message as string,
  )
  const accusations = report.matchAll(/(?:possible cause|first wrong change, probably|computed): \S+:(\d+)/g)
  return { report, accused: Array.from(accusations, ([, line]) => Number(line)) }
}

test('the orchard without a mistake passes', async () => {
  expect((await reportOf('')).report).toBe('passed')
})

test.for([
  ['total', '"pick" keeps pickedKg in step with crates[].kg'],
  ['dropped', "It has removed '23b1c9de…', which the check expects"],
  ['kept', 'and has kept it in crates[].id'],
  [
    'rent',
    `Its timer was not cancelled by "sell" (test/scenarios/sim/report-trail.integration.test.ts:${lineOf('sell')})`,
  ],
])('only the line of the mistake "%s" is accused', async ([bug, text]) => {
  const { report, accused } = await reportOf(bug)
  expect(accused, report).toEqual([lineOf(bug)])
  expect(report).toContain(text)
})

test.for(['amount', 'test'])(
  'a wrong %s accuses no line, and shows where the amount was computed',
  async (bug) => {
    const { report, accused } = await reportOf(bug)
    expect(accused, report).toEqual([])
    expect(report).toMatch(new RegExp(`its netCents \\d+ comes from \\S+:${lineOf('amount')}\n`))
  },
)

function cellar(bug: string) {
  const rack = defineEntity('rack', {
    state: () => ({ held: [] as string[], bottles: 0 }),
    on: {
      hold: ({ state }, id: string) => void state.held.push(id),
      free: ({ state }, id: string) => void (state.held = state.held.filter((one) => one !== id)),
      stock: ({ state }, count: number) => void (state.bottles += count), // stock
      pour({ state }, count: number) {
        if (count > state.bottles) throw new Fault('rack-empty', 'Too few bottles')
        state.bottles -= count
      },
      get: ({ state }) => state,
    },
  })
  const order = defineEntity('order', {
    state: (id: string) => ({ id, own: '', other: '' }),
    on: {
      place(self, racks: { own: string; other: string }) {
        Object.assign(self.state, racks)
        self.entity(rack, racks.own).tell('hold', self.state.id, reliable)
      },
      collect: (self) => self.entity(rack, self.state.own).tell('free', self.state.id, reliable),
      cancel(self) {
        self.entity(rack, self.state[bug === 'stray' ? 'other' : 'own']).tell('free', self.state.id, reliable) // stray
      },
    },
  })
  const app = defineApp({ name: 'cellar', entities: [rack, order] })
  const run = (setup, check) =>
    simulateApp(app, { seeds: 1, only: [], troubleMs: 100, setup, workload() {}, check }).then(
      () => 'passed',
      ({ message }) => message as string,
    )
  return { rack, order, run }
}

test('names the line that has sent the removal of an id to another entity', async () => {
  const { rack, order, run } = cellar('stray')
  const report = await run(
    async ({ node }) => {
      for (const [n, name] of ['collect', 'cancel'].entries()) {
        await node.entity(order, uuid(n)).ask('place', { own: 'red', other: 'white' })
        await node.entity(order, uuid(n)).ask(name)
      }
    },
    async ({ node }) => expect((await node.entity(rack, 'red').ask('get')).held).toEqual([]),
  )
  expect(report).toMatch(new RegExp(`^first wrong change, probably: \\S+:${lineOf('stray')}: free`))
})

test('a refusal that fails the test shows the changes of the entity that has refused', async () => {
  const { rack, run } = cellar('')
  const report = await run(
    ({ node }) => node.entity(rack, 'red').ask('stock', 5),
    ({ node }) => node.entity(rack, 'red').ask('pour', 6),
  )
  expect(report).toMatch(new RegExp(`no wrong change was found.*\\n *last change: \\S+:${lineOf('stock')}: `))
})

test('an amount that fits the difference in one seed alone is no evidence', async () => {
  const { rack, run } = cellar('')
  const reportOfExcess = (excessOf: (isFirstSeed: boolean) => number) => {
    let first: number | undefined
    return run(
      async ({ node, random }) => {
        await node.entity(rack, 'red').ask('stock', 100)
        await node.entity(rack, 'red').ask('pour', 30)
        const drawn = random.next()
        return excessOf(drawn === (first ??= drawn))
      },
      async ({ node, state }) => expect((await node.entity(rack, 'red').ask('get')).bottles).toBe(70 - state),
    )
  }
  expect(await reportOfExcess(() => -30)).toMatch(/first wrong change.*pour\(30\)/)
  expect(await reportOfExcess((isFirst) => (isFirst ? -30 : -17))).not.toContain('first wrong change')
})

test('shows a message that the app has sent to the subject in vain', async () => {
  const { rack, order, run } = cellar('')
  const report = await run(
    async ({ node }) => {
      await node.entity(order, uuid(0)).ask('place', { own: 'red', other: 'white' })
      for (const name of ['collect', 'cancel']) await node.entity(order, uuid(0)).ask(name)
    },
    async ({ node }) => expect((await node.entity(rack, 'red').ask('get')).bottles).toBe(12),
  )
  expect(report).not.toContain('first wrong change')
  expect(report).toMatch(
    new RegExp(`without effect: .* free\\(.*, sent at \\S+:${lineOf('stray')}: no change`),
  )
})
