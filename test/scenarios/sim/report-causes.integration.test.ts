// A report names the causes that its run has, invents none, and prints only true lines.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineActor, defineApp, defineCommand, defineEntity, defineWorkflow, param } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { anything } from '../../support/schemas.ts'

const source = readFileSync(import.meta.filename, 'utf8').split('\n')
const causeAt = (bug: string) =>
  new RegExp(`^possible cause: \\S+:${1 + source.findIndex((line) => line.endsWith(`// ${bug}`))}: `)

const otherJar = defineEntity('jar', {
  state: () => ({}),
  on: { add: () => undefined },
})
const jar = defineEntity('jar', {
  state: () => ({ n: 0 }),
  accepts: { add: anything, later: anything, keyed: anything },
  on: {
    add: ({ state }, n: number) => void (state.n += n),
    set: ({ state }, n: number) => void (state.n = n),
    read: ({ state }) => state.n,
    later(self, n: number) {
      self.after(1_000, 'add', n, { key: 'add' }) // replaced
    },
    keyed(self, n: number) {
      self.after(1_000, 'add', n, { durable: true, key: `t${n}` })
    },
    pass(self): void {
      self.entity(jar, 'next').tell('add', 1, { reliable: true })
    },
    async misuse(self) {
      await self.entity(otherJar, 'x').ask('add') // misuse
    },
  },
})
const command = { summary: 'Fill the jar.', role: 'user', parameters: { n: param.number('coins') } } as const
const fill = defineCommand({
  ...command,
  name: 'fill',
  run: ({ n }, { node, idempotencyKey }) => node.entity(jar, 'j').ask('add', n, { idempotencyKey }),
})
const refill = defineCommand({
  ...command,
  name: 'refill',
  async run({ n }, { node, idempotencyKey }) {
    const before = await node.entity(jar, 'j').ask('read')
    await node.entity(jar, 'j').ask('set', before + n, { idempotencyKey }) // changed
  },
})
const order = defineWorkflow('order', async (flow) => {
  await flow.step('book', async () => {
    await fetch('https://shop.test/book', { method: 'POST' }).catch(() => undefined) // lost reply
  })
})
const line = defineActor('line', {
  started: (self) => self.after(2_000, 'closed'),
  on: {
    closed() {
      throw new Error('The connection has closed')
    },
  },
})
const app = defineApp({
  name: 'jars',
  entities: [jar, order],
  singletons: { line },
  commands: [fill, refill],
  access: {
    jar: { role: 'user', messages: ['add', 'later', 'keyed', 'pass', 'misuse'] },
    order: { role: 'user', messages: ['start'] },
  },
})

function reportOf(workload, options = {}): Promise<string> {
  const check = () => assert.fail('on purpose')
  return simulateApp(app, {
    seeds: 1,
    only: [],
    troubleMs: 100,
    shrinkMs: 0,
    workload,
    check,
    ...options,
  }).then(
    () => 'passed',
    ({ message }) => message,
  )
}
const historyOf = (report: string) => readFileSync(/history: (.*)/.exec(report)![1]!, 'utf8')

test('folds only equal messages, and a deliberate crash is no cause', async () => {
  const report = await reportOf(async ({ as }) => {
    for (const n of [3, 18, 20, 2, 2, 2, 5, 2]) await as('ada').entity('jar', 'j').ask('add', n)
  })
  const adds = [...report.matchAll(/ms {2}(\d times)?.*handles (add\(\d+\)).*: n (\d+ → \d+)/g)]
  expect(adds.map((match) => match.slice(1).join(' ').trim())).toEqual([
    'add(3) 0 → 3',
    'add(18) 3 → 21',
    'add(20) 21 → 41',
    '3 times add(2) 41 → 47',
    'add(5) 47 → 52',
    'add(2) 52 → 54',
  ])
  expect(historyOf(report)).toContain('threw: The connection has closed')
  expect(report).not.toContain('possible cause')
})

test('separate requests with equal payloads are no repetition, also after a retry', async () => {
  const report = await reportOf(async ({ as }) => {
    for (const idempotencyKey of ['one', 'one', 'two'])
      await as('ada').call('fill', { n: 4 }, { idempotencyKey })
  })
  expect(historyOf(report)).toContain('n 4 → 8')
  expect(report).not.toContain('possible cause')
})

test('a retry with another payload is shown with its read and its refusal', async () => {
  const report = await reportOf(async ({ as }) => {
    for (const idempotencyKey of ['one', 'one']) await as('ada').call('refill', { n: 4 }, { idempotencyKey })
  })
  expect(report).toMatch(causeAt('changed'))
  expect(report).toMatch(/handles read\(\).* → 4\n.*set\(8\).* → refused: key-reused/)
  expect(historyOf(report)).not.toMatch(/NEVER HANDLED|half done/)
})

test('a timer that replaces another', async () => {
  const report = await reportOf(async ({ as }) => {
    for (const n of [1, 2]) await as('ada').entity('jar', 'j').ask('later', n)
  })
  expect(report).toMatch(causeAt('replaced'))
  expect(report).toContain('cancels timer "add"')
})

test('stored work is listed once, as the app wrote it', async () => {
  const report = await reportOf(({ as }) => {
    const ref = as('ada').entity('jar', 'j')
    return Promise.all([ref.ask('pass'), ...[1, 2, 3, 4].map((n) => ref.ask('keyed', n))])
  })
  const history = historyOf(report)
  expect(history.match(/(?<=sets timer ")\w+/g)).toEqual(['t1', 't2', 't3', 't4'])
  expect(history.match(/sends reliable .*/g)).toEqual(['sends reliable message 1 to jar/next: add(1)'])
})

test('a call that Troupe refuses', async () => {
  const report = await reportOf(({ as }) => as('ada').entity('jar', 'j').ask('misuse'))
  expect(report).toMatch(causeAt('misuse'))
  expect(report).toContain('another definition of that name')
})

test('an outside call whose reply was lost', async () => {
  const report = await reportOf(
    async ({ as, sleep }) => {
      for (let index = 0; index < 30; index++)
        await sleep(500).then(() =>
          as('ada').entity('order', `o${index}`).ask('start', undefined, { retry: true }),
        )
    },
    {
      from: 5,
      only: undefined,
      troubleMs: 15_000,
      setup: ({ service }) => {
        service('https://shop.test', () => new Response('ok'))
      },
    },
  )
  expect(historyOf(report)).toContain('reply lost')
  expect(report).toMatch(causeAt('lost reply'))
})
