// A report on ids that circulate, so that a list rightly grows and shrinks, and an id passes one line many times.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { simulateApp } from 'troupe/testing'

const source = readFileSync(import.meta.filename, 'utf8').split('\n')
const lineOf = (mark: string) => 1 + source.findIndex((line) => line.endsWith(`// ${mark}`))
const uuid = (n: number) => `${n}3b1c9de-52a4-4c07-9d18-6e0a7b44c2f${n}`
const keys = [0, 1, 2, 3].map(uuid)
const reliable = { reliable: true }

async function reportOf(bug: string, check: (shelf: { keys: string[]; loans: number }) => void, loans = 3) {
  const shelf = defineEntity('shelf', {
    state: () => ({ keys: [] as string[], loans: 0 }),
    on: {
      put: ({ state }, id: string) => void state.keys.push(id),
      lend(self) {
        const id = bug === 'kept' ? self.state.keys[0]! : self.state.keys.shift()!
        self.state.loans++
        self.entity(cleaner, bug === 'unlisted' ? id : 'main').tell('admit', id, reliable) // unlisted
      },
      get: ({ state }) => state,
    },
  })
  const cleaner = defineEntity('cleaner', {
    state: () => ({ waiting: [] as string[] }),
    on: {
      admit(self, id: string) {
        self.state.waiting.push(id)
        self.after(1_000, 'finish', id, { key: bug === 'timer' ? 'clean' : `${self.state.waiting.length}` }) // timer
      },
      finish(self, id: string) {
        self.state.waiting = self.state.waiting.filter((one) => one !== id)
        self.entity(shelf, bug === 'stray' ? id : 'hall').tell('put', id, reliable) // stray
      },
    },
  })
  const entities = bug === 'unlisted' ? [shelf] : [shelf, cleaner]
  const report = await simulateApp(defineApp({ name: 'keys', entities }), {
    seeds: 1,
    only: [],
    troubleMs: 100,
    async setup({ node }) {
      for (const id of keys) await node.entity(shelf, 'hall').ask('put', id)
      for (let loan = 0; loan < loans; loan++) await node.entity(shelf, 'hall').ask('lend')
    },
    workload: ({ sleep }) => sleep(3_000),
    check: async ({ node }) => check(await node.entity(shelf, 'hall').ask('get')),
  }).then(
    () => 'passed',
    ({ message }) => message as string,
  )
  const accusations = report.matchAll(/(?:possible cause|first wrong change, probably): \S+:(\d+)/g)
  return { report, accused: Array.from(accusations, ([, line]) => Number(line)) }
}

const hasAll = (state) => expect(state.keys.toSorted()).toEqual(keys)

test('the app without a mistake passes', async () => {
  expect((await reportOf('', hasAll)).report).toBe('passed')
})

test('a list that is too long does not accuse the line that adds to it', async () => {
  const { report, accused } = await reportOf('kept', (state) => expect(state.keys.length).toBe(4))
  expect(accused, report).toEqual([])
  expect(report).toContain('probably read from: keys of shelf/hall')
})

test("a list's length is not taken for another field that has the same number", async () => {
  const { report } = await reportOf('', (state) => expect(state.keys.length).toBe(9), 4)
  expect(report).toContain('probably read from: keys of shelf/hall')
})

test('names the timer in which a missing id was lost, although the check has read another entity', async () => {
  const { report, accused } = await reportOf('timer', hasAll)
  expect(accused, report).toEqual([lineOf('timer')])
})

test('the last message with a missing id may be one to another entity', async () => {
  const { report } = await reportOf('stray', hasAll)
  expect(report).toMatch(new RegExp(`(last message with|first wrong change).*:${lineOf('stray')}: `))
})

test('names a reliable message to a type that the app does not list', async () => {
  const { report, accused } = await reportOf('unlisted', hasAll)
  expect(accused, report).toEqual([lineOf('unlisted')])
  expect(report).toContain('"cleaner": no app lists that type')
  // The setup has thrown, and the shutdown that follows is no false removal.
  expect(report).not.toContain("Troupe's own guarantees")
})
