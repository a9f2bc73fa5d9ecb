// A report accuses only code on the path to the fields that the failed assertion has read.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow, Fault } from 'troupe'
import { simulateApp } from 'troupe/testing'

type Request = { id: string; owner: string; reader: string; days: number; isRefused: boolean }

const source = readFileSync(import.meta.filename, 'utf8').split('\n')
const lineOf = (mark: string) =>
  1 + source.findIndex((line) => line.endsWith(`// ${mark}`) || line.includes(`/* ${mark} */`))

const uuid = (n: number) => `${n}3b1c9de-52a4-4c07-9d18-6e0a7b44c2f${n}`
const [owner, reader] = [uuid(8), uuid(9)]
const requests = [3, 5, 7, 4].map((days, n) => ({ id: uuid(n), owner, reader, days, isRefused: n === 1 }))
const granted = requests.filter(({ isRefused }) => !isRefused)

/** Every run has a refused request, whose steps "open" and "notice" are rightly not undone. */
function library(bug: string) {
  const member = defineEntity('member', {
    state: () => ({ fees: 0, lent: [] as string[], borrowed: [] as string[], visits: 0 }),
    on: {
      charge({ state }, { cents }: { cents: number }) {
        state.fees = (bug === 'assign' ? 0 : state.fees) + cents // assign
      },
      lend: ({ state }, id: string) => void state.lent.push(id),
      borrow: ({ state }, id: string) => void state.borrowed.push(id),
      visit: ({ state }) => void state.visits++,
      get: ({ state }) => state,
    },
  })
  const shelf = defineEntity('shelf', {
    state: () => ({ reserved: [] as string[] }),
    on: {
      reserve: ({ state }, id: string) => void state.reserved.push(id),
      release: ({ state }, id: string) => void state.reserved.splice(state.reserved.indexOf(id), 1),
      get: ({ state }) => state,
    },
  })
  const loan = defineEntity('loan', {
    state: () => ({ status: 'new', cents: 0 }),
    on: {
      price({ state }, { days }: Request) {
        state.cents = days * (bug === 'price' ? 70 : 35) // price
      },
      open(self) {
        self.state.status = 'open'
        self.after(5_000, 'lapse')
      },
      grant(self, request: Request) {
        self.state.status = 'granted'
        self.cancel('lapse')
        const reliable = { reliable: true }
        const borrower = bug === 'receiver' ? request.owner : request.reader
        self.entity(member, request.owner).tell('charge', { cents: self.state.cents }, reliable)
        self.entity(member, request.owner).tell('lend', request.id, reliable)
        self.entity(member, borrower).tell('borrow', request.id, reliable) // receiver
      },
      withdraw(self) /* timer */ {
        self.state.status = 'withdrawn'
        if (bug !== 'timer') self.cancel('lapse')
      },
      lapse: ({ state }) => void (state.status = 'lapsed'),
      get: ({ state }) => state,
    },
  })
  const lending = defineWorkflow('lending', async (flow, request: Request) => {
    const { id } = request
    await flow.ask(loan, id, 'price', request)
    await flow.ask(loan, id, 'open')
    await flow.ask(member, request.owner, 'visit')
    await flow.ask(shelf, 'main', 'reserve', id, bug === 'undo' ? {} : { compensate: 'release' }) // undo
    // A run would pause if a step without a compensation followed this one.
    await flow.step('offer', () => id, { compensate: (_, { ask }) => ask(loan, id, 'withdraw') })
    await flow.step('notice', () => fetch('https://mail.test', { method: 'POST' }).then(() => undefined), {
      needsCompensation: false,
    })
    if (request.isRefused) throw new Fault('loan-refused', 'The owner has refused')
    await flow.ask(shelf, 'main', 'release', id)
    await flow.ask(loan, id, 'grant', request)
  })
  return { member, shelf, loan, lending }
}

async function reportOf(bug: string) {
  const { member, shelf, loan, lending } = library(bug)
  const report = await simulateApp(defineApp({ name: 'library', entities: [member, shelf, loan, lending] }), {
    seeds: 1,
    only: [],
    troubleMs: 100,
    shrinkMs: 0,
    async setup({ node, service }) {
      service('https://mail.test', () => new Response(''))
      for (const request of requests) await node.entity(lending, request.id).ask('start', request)
    },
    workload: ({ sleep }) => sleep(7_000),
    async check({ node }) {
      for (const { id, isRefused } of requests) {
        const { status } = await node.entity(loan, id).ask('get')
        expect(status).toBe(isRefused ? 'withdrawn' : 'granted')
      }
      expect(await node.entity(shelf, 'main').ask('get')).toEqual({ reserved: [] })
      const { fees } = await node.entity(member, owner).ask('get')
      expect(fees).toBe(490)
      const { borrowed } = await node.entity(member, reader).ask('get')
      expect(borrowed.toSorted()).toEqual(granted.map(({ id }) => id))
    },
  }).then(
    () => 'passed',
    ({ message }) => message as string,
  )
  expect(report.split('\n').length).toBeLessThanOrEqual(40)
  const accusations = report.matchAll(/(?:possible cause|first wrong change, probably|computed): \S+:(\d+)/g)
  return { report, accused: Array.from(accusations, ([, line]) => Number(line)) }
}

test('the library without a mistake passes', async () => {
  expect((await reportOf('')).report).toBe('passed')
})

test.for([
  ['assign', `read from: fees of member/${owner}`],
  ['receiver', `read from: borrowed of member/${reader}`],
  ['timer', 'It has not cancelled the timer "lapse"'],
  [
    'undo',
    `expected: { reserved: [] }\n    found: { reserved: [ '${uuid(1)}' ] }\n    extra in reserved: '${uuid(1)}'`,
  ],
])('only the line of the mistake "%s" is accused', async ([bug, text]) => {
  const { report, accused } = await reportOf(bug)
  expect(accused, report).toEqual([lineOf(bug)])
  expect(report).toContain(text)
  const history = readFileSync(/history: (.*)/.exec(report)![1]!, 'utf8')
  expect(history).toMatch(/no compensation for.*"loan.open"/)
  expect(history).not.toMatch(/no compensation for.*"notice"/)
})

test('a wrong amount that was passed on correctly has no cause, but its origin is shown', async () => {
  const { report, accused } = await reportOf('price')
  expect(accused, report).toEqual([])
  expect(report).toMatch(new RegExp(`its value comes from \\S+:${lineOf('price')}: price\\(`))
  expect(report.match(/handles charge\(/g)).toHaveLength(granted.length)
})
