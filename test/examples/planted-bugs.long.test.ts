// The simulations find bugs that are planted in the ticket shop and in Troupe, each within 50 seeds.
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { copyTree, plant } from '../mutants/planting.ts'
import { appMutants, earlyUnlock } from '../mutants/app-mutants.ts'

const folder = copyTree()
afterAll(() => rmSync(folder, { recursive: true }))

function run(...args: string[]): string {
  const options = { cwd: folder, encoding: 'utf8', env: {} } as const
  const { stdout, stderr } = spawnSync(process.execPath, ['--conditions=troupe-source', ...args], options)
  return stdout + stderr
}

const shop = `
import { simulateApp } from 'troupe/testing'
import { app } from './examples/tickets/app.ts'
import { shopping } from './examples/tickets/simulation.ts'
await simulateApp(app, { ...shopping, seeds: 50, shrinkMs: 0 })`

test.each(appMutants)('$name', ({ seenAs, also, ...mutant }) => {
  for (const part of [mutant, ...(also ? [{ ...mutant, ...also }] : [])]) onTestFinished(plant(folder, part))
  expect(run('--input-type=module', '-e', shop)).toMatch(seenAs)
})

test(earlyUnlock.name, () => {
  onTestFinished(plant(folder, earlyUnlock))
  expect(
    run('scenarios/sim/run.ts', '--workload', 'transactions', '--seeds', '50', '--first', '--no-shrink'),
  ).toContain('not strictly serializable')
})
