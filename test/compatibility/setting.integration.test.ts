// The `compatibility` setting on the command line, in a configuration file and in the environment.
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { temporaryFolder } from '../actors/ledger/support.ts'
import { runCli, serveProcesses } from '../support/serve.ts'

const ways = {
  'the flag': (value) => ({ args: ['--compatibility', value], env: {} }),
  'the variable': (value) => ({ args: [], env: { TROUPE_COMPATIBILITY: value } }),
  'the key'(value) {
    const file = join(temporaryFolder(), 'troupe.yaml')
    // Without quotes, YAML reads a number.
    writeFileSync(file, `compatibility: ${value}`)
    return { args: ['--config', file], env: {} }
  },
}

describe.each(Object.keys(ways))('troupe serve with %s', (way) => {
  test.each(['0.7', '0.8'])('accepts %s', async (value) => {
    const { args, env } = ways[way](value)
    await using served = await serveProcesses({ args, env: { ...env, TROUPE_THREADS: '0' } })
    expect((await fetch(`${served.nodes[0].url}/readyz`)).status).toBe(200)
  })

  test.each(['0.6', 'current'])('refuses %s before it touches data', async (value) => {
    const { args, env } = ways[way](value)
    const data = join(temporaryFolder(), 'data')
    const { code, stderr } = await runCli(['serve', '--data', data, '--http', '127.0.0.1:0', ...args], {
      env,
    })
    expect([code === 0, stderr]).toEqual([false, expect.stringContaining('upgrade-troupe')])
    expect(existsSync(data)).toBe(false)
  })
})

test.each([
  ['0.8', true],
  ['0.6', false],
])('the console with --compatibility %s opens its journal: %s', async (value, opens) => {
  const journal = join(temporaryFolder(), 'journal')
  const { code } = await runCli(['--compatibility', value, '--journal', journal])
  expect([code === 0, existsSync(journal)]).toEqual([opens, opens])
})
