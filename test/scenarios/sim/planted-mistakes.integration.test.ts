// The report of each mistake that is planted in the rental names its line first.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { simulateApp } from 'troupe/testing'
import { dayOf } from './rental.ts'

const source = readFileSync(new URL('rental.ts', import.meta.url), 'utf8').split('\n')

function lineOf(mark: string): string {
  const index = source.findIndex((line) => line.endsWith(`// ${mark}`) || line.includes(`/* ${mark} */`))
  return `test/scenarios/sim/rental.ts:${index + 1}`
}

async function reportOf(bug: string, faults: object = { only: [] }) {
  const { app, options } = dayOf(bug)
  const report = await simulateApp(app, { ...options, seeds: 1, shrinkMs: 0, ...faults }).then(
    () => 'passed',
    ({ message }) => message as string,
  )
  expect(report.split('\n').length).toBeLessThanOrEqual(40)
  expect(report).not.toContain('recorded replay differed')
  const file = (name: string) => readFileSync(new RegExp(`${name}: (.*)`).exec(report)?.[1] ?? '', 'utf8')
  const first = /(?:possible cause|first wrong change, probably|computed): (.*?): (.*)/.exec(report) ?? []
  return { report, file, place: first[1]?.split(' via ').at(-1), text: first[2] }
}

test('the rental without a mistake passes', async () => {
  const { app, options } = dayOf('')
  await expect(simulateApp(app, { ...options, seeds: 2 })).resolves.toBeUndefined()
})

test.for([
  ['conflict', /the call "leg" of tour\/tour0 failed with child-conflict, and the run is failed/],
  ['argument', /tour\/tour0 failed with workflow-invalid/],
  ['start', /did nothing .* because tour\/tour0 had been started with 'ada'/],
  [
    'command',
    /"rental gift" .* is half done: it failed .* with wallet-empty in pay\(5000\).* after receive\(5000\)/,
  ],
  ['handler', /hold\(.*\) in station\/north is half done: .* after pay\(7\)/],
  ['step', /step "enter" .* is half done: .* race-full, after pay\(17\)/],
  ['sign', /did not undo its step: pay\(17\) .* refund\(17\)/],
  ['receiver', /did not undo its step: .* in wallet\/ada, .* in wallet\/desk/],
  ['signal', /waited in vain for the signal "paid", and has never taken the signal "ready"/],
  ['paused', /race\/ada is paused: The step .* has taken effect and cannot be undone/],
  ['key', /the ask deposit\(20\) .* counted as a retry, .* its key 'ada-20'/],
  ['service-key', /the outside call POST .* counted as a retry, .* its key 'ada'/],
])('the possible cause of the mistake "%s"', async ([bug, expected]) => {
  const { report, place, text } = await reportOf(bug)
  expect(place).toBe(lineOf(bug))
  expect(text).toMatch(expected)
  expect(report.match(/possible cause/g)).toHaveLength(1)
  expect(report).toMatch(new RegExp(`^ +> .* // ${bug}$`, 'm'))
})

test.for([
  ['branch', 'In 11 of 12 cases, "deposit" adds its payload instead'],
  ['event', `${lineOf('persist')} via ${lineOf('event')}: sell(11) in till/main`],
  ['index', "free[1] 'bike2' → none\n  It has removed 'bike2', which the check expects"],
  ['cancel', ', from the timer set at test/scenarios/sim/rental.ts:'],
  ['omission', 'a change is missing\n  In 11 of 12 cases, "deposit" changes cents'],
])('the first wrong change of the mistake "%s"', async ([bug, expected]) => {
  const { report, place, file } = await reportOf(bug)
  expect(place).toBe(lineOf(bug))
  expect(report).toContain(expected)
  expect(report).not.toContain('possible cause')
  for (const text of [report, file('history'), file('page')])
    expect(text.match(/FIRST WRONG CHANGE\?/g)).toHaveLength(1)
})

test('a wrong value that a reading handler computes', async () => {
  const { place, text } = await reportOf('read')
  expect(place).toBe(lineOf('read'))
  expect(text).toMatch(/^read\(\) in wallet\/ada .* returned 1127, which is not in its state/)
})

test('an upgrade that drops a value is an event with its line, and the files quote its code', async () => {
  const { report, place, text, file } = await reportOf('upgrade', { from: 2 })
  expect(place).toBe(lineOf('upgrade'))
  expect(text).toMatch(/^the upgrade of wallet\/ada from version 1 to 2 .* did not keep 4 of stars/)
  expect(report.match(/possible cause/g)).toHaveLength(1)
  expect(report).toMatch(
    /FIRST WRONG CHANGE\? the upgrade of wallet\/ada .*: points none → 0 .*, stars 4 → none/,
  )
  for (const name of ['history', 'page'])
    expect(file(name)).toMatch(/\d+ +cents: old\.cents,\n.* \/\/ upgrade\n/)
})
