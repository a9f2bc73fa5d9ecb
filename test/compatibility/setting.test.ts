// The `compatibility` setting: what it changes, and how it stays with the data.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { loadConfiguration } from '../../node/service/configuration.ts'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import { invoice, order } from './differences-app.ts'
import { loadFixture, unpackFiles } from './fixture-files.ts'

const load = [join(import.meta.dirname, 'differences-app.ts')]
const newFolder = () => mkdtempDisposableSync(join(tmpdir(), 'troupe-compatibility-'))

test.each([
  ['error', '0.2', 'failed'],
  ['error', 'current', 'paused'],
  ['timeout', '0.2', 'completed'],
  ['timeout', 'current', 'paused'],
  ['child', '0.2', 'completed'],
  ['child', 'current', 'failed'],
  ['abort', '0.2', 'paused'],
  ['abort', 'current', 'paused'],
] as const)(
  'a run on a worker with the case "%s" under %s is %s',
  async (situation, compatibility, status) => {
    await using node = await startTestNode({ compatibility, load, threads: 1 })
    const run = node.entity(order, 'one')
    run.tell('start', situation)
    await node.advance(1_000)
    if (situation === 'abort') run.tell('cancel')
    await node.advance(1_000)
    const [reply] = await Promise.all([run.ask('status'), node.advance(100)])
    expect(reply.status).toBe(status)
  },
)

test.each([
  ['0.2', undefined, 'index-incomplete'],
  ['0.2', true, 1],
  ['current', undefined, 1],
  ['current', false, 'index-incomplete'],
] as const)('under %s, allowIncomplete %s counts %s', async (compatibility, allowIncomplete, expected) => {
  await using node = await startTestNode({ compatibility })
  await node.entity(invoice, 'a').ask('issue', { country: 'NL' })
  await node.entity(invoice, 'b').ask('issue', null)
  const count = node.query(invoice, { count: true, allowIncomplete }).then(
    ({ total }) => total,
    ({ code }) => code,
  )
  await node.advance(1_000)
  expect(await count).toBe(expected)
})

test.each([
  ['ae06ed8', 'failed, with a warning'],
  ['6582be52', 'failed, with a warning'],
  ['cea627fa', 'paused'],
  ['no release', 'paused'],
])('a journal of %s keeps its behaviour until the operator changes it', async (release, first) => {
  using folder = newFolder()
  if (release !== 'no release') unpackFiles(loadFixture(`${release}.json.br`).files, folder.path)
  let starts = 0
  async function outcome(options = {}) {
    const lines: unknown[] = []
    const journal = join(folder.path, 'single/journal')
    await using node = await startNode({
      name: 'single',
      journal,
      log: { sink: (line) => void lines.push(line) },
      ...options,
    })
    const run = node.entity(order, `run-${starts++}`)
    await run.ask('start', 'error')
    const status = async () => (await run.ask('status')).status
    await expect.poll(status).toMatch(/failed|paused/)
    return (await status()) + (JSON.stringify(lines).includes('Troupe 0.2.0') ? ', with a warning' : '')
  }
  expect([await outcome(), await outcome()]).toEqual([first, first])
  vi.stubEnv('TROUPE_COMPATIBILITY', '0.2')
  expect([await outcome(), await outcome({ compatibility: 'current' })]).toEqual(['failed', 'paused'])
  vi.stubEnv('TROUPE_COMPATIBILITY', '')
  expect(await outcome()).toBe('paused')
})

test('the other nodes of a cluster and their workers follow the node that has the setting', async () => {
  await using cluster = new TestCluster()
  const first = await cluster.start('a', { load, threads: 1 })
  await cluster.start('b', { load, threads: 1, compatibility: '0.2' })
  await cluster.advance(5_000)
  const runs = Array.from({ length: 12 }, (_, key) => first.node.entity(order, `${key}`))
  for (const run of runs) run.tell('start', 'error')
  await cluster.advance(3_000)
  const replies = Promise.all(runs.map((run) => run.ask('status')))
  await cluster.advance(1_000)
  expect((await replies).map(({ status }) => status)).toEqual(runs.map(() => 'failed'))
})

test('an unknown value is refused, and a configuration file needs no quotes', async () => {
  await expect(startNode({ compatibility: '0.1' as never })).rejects.toMatchObject({
    code: 'argument-invalid',
  })
  using folder = newFolder()
  const config = join(folder.path, 'troupe.yaml')
  writeFileSync(config, 'compatibility: 0.2')
  expect((await loadConfiguration({ config }, {})).settings.compatibility).toBe('0.2')
  expect((await loadConfiguration({}, { TROUPE_COMPATIBILITY: '0.2' })).settings.compatibility).toBe('0.2')
})
