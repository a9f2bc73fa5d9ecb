// The `compatibility` setting on the command line, in a configuration file and in the environment.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { defineApp, defineEntity, startNode } from 'troupe'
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

test('names the upgrade page for an old value in an app', async () => {
  const file = join(temporaryFolder(), 'app.ts')
  const troupe = new URL('../../index.ts', import.meta.url)
  writeFileSync(
    file,
    `import { defineApp } from '${troupe}'\nexport const app = defineApp({ name: 'a', compatibility: '0.6' })`,
  )
  const { stderr } = await runCli([
    'serve',
    '--app',
    file,
    '--data',
    temporaryFolder(),
    '--http',
    '127.0.0.1:0',
  ])
  expect(stderr).toContain('upgrade-troupe')
})

test('leaves an earlier folder as it is when the rules of an app are refused', async () => {
  const data = temporaryFolder()
  await (await startNode({ data, threads: 0 })).stop()
  const file = join(data, 'journal/identity.json')
  const { idSecret: _, ...identity } = JSON.parse(readFileSync(file, 'utf8'))
  const earlier = JSON.stringify({ ...identity, format: identity.format - 1 })
  writeFileSync(file, earlier)
  const counter = defineEntity('counter', { state: () => ({}), on: { add: (_self, amount) => amount } })
  const app = defineApp({
    name: 'a',
    entities: [counter],
    access: { counter: { role: 'public', messages: ['add'] } },
  })
  await expect(startNode({ data, threads: 0, apps: [app] })).rejects.toMatchObject({ code: 'app-invalid' })
  expect(readFileSync(file, 'utf8')).toBe(earlier)
})
