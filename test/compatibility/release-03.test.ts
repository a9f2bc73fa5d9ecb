// What the compatibility `0.3` restores, and how an app pins a value.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { defineApp, defineEntity, defineWorkflow, startNode } from 'troupe'
import { previewSource, runPipelineFile } from 'troupe/pipelines'
import { startTestNode } from 'troupe/testing'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'

const newFolder = () => mkdtempDisposableSync(join(tmpdir(), 'troupe-compatibility-'))
const profile = defineEntity('profile-03', {
  state: () => ({ sites: [] }),
  on: {
    add: ({ state }, text) => state.sites.push(new URL(text).host),
    forward: (self, text) => self.entity(profile, 'bob').tell('add', text, { reliable: true }),
    sites: ({ state }) => state.sites,
  },
})
const bodies = {
  ask: (flow) => flow.ask(profile, 'ada', 'add', 'no address'),
  step: (flow) => flow.step('decode', () => decodeURIComponent('%'), { retry: { attemptsMax: 1 } }),
  sleep: (flow) => flow.sleep('until yesterday', -1),
}
const job = defineWorkflow('job-03', async (flow, situation) => {
  const outcome = await Promise.try(bodies[situation], flow).then(
    () => 'passed',
    ({ code }) => code,
  )
  await flow.waitFor('end')
  return outcome
})

describe.each(['0.2', '0.3', '0.4', '0.5'])('with %s', (compatibility) => {
  const choose = (old, later) => (compatibility <= '0.3' ? old : later)

  test.each([
    ['ask', choose('handler-failed', 'paused')],
    ['step', choose('step-failed', 'paused')],
    ['sleep', choose('workflow-invalid', 'passed')],
  ])('bad input in a %s gives %s', async (situation, expected) => {
    await using node = await startTestNode({ compatibility })
    const run = node.entity(job, 'one')
    await run.ask('start', situation)
    await run.ask('signal', { name: 'end' })
    await node.advance(1_000)
    const { result, status } = await run.ask('status')
    expect(result ?? status).toBe(expected)
  })

  test(`bad input ${choose('does not block', 'blocks')} its sender`, async () => {
    await using node = await startTestNode({ compatibility })
    for (const text of ['no address', 'https://a.test'])
      await node.entity(profile, 'ada').ask('forward', text)
    await node.advance(60_000)
    expect(await node.entity(profile, 'bob').ask('sites')).toEqual(choose(['a.test'], []))
  })

  test('the events of an entity that has none', async () => {
    await using node = await startTestNode({ compatibility })
    const events = Array.fromAsync(node.events({ definition: profile })).catch(({ code }) => code)
    expect(await events).toEqual(choose([], 'filter-invalid'))
  })
})

test('with 0.3, a pipeline reads numbers in strings and ignores the case of fields', async () => {
  vi.stubEnv('TROUPE_COMPATIBILITY', '0.3')
  using folder = newFolder()
  const at = (name) => join(folder.path, name)
  const write = { path: at('all.sqlite'), table: 'rows' }
  const tasks = {
    sales: { read: { path: 'sales.jsonl' } },
    copy: { inputs: ['sales'], write: { ...write, mode: 'append' } },
  }
  writeFileSync(at('daily.yaml'), JSON.stringify({ name: 'daily', tasks }))
  for (const day of ['{"n":"12","id":"a"}\n{"n":9,"id":"b"}', '{"n":1,"ID":"c"}']) {
    writeFileSync(at('sales.jsonl'), day)
    await runPipelineFile(at('daily.yaml'))
  }
  expect((await previewSource(write)).rows).toEqual([
    { n: 12, id: 'a' },
    { n: 9, id: 'b' },
    { n: 1, id: 'c' },
  ])
})

test.each([
  ['0.3', '0.5', 'workflow-invalid'],
  ['0.5', '0.3', 'passed'],
])('a run with a negative sleep replays after a switch from %s to %s', async (first, second, result) => {
  using folder = newFolder()
  {
    await using node = await startNode({ journal: folder.path, compatibility: first })
    await node.entity(job, 'one').ask('start', 'sleep')
    await expect
      .poll(async () => (await node.entity(job, 'one').ask('status')).steps.at(-1)?.name)
      .toBe('end')
  }
  await using node = await startNode({ journal: folder.path, compatibility: second })
  await node.entity(job, 'one').ask('signal', { name: 'end' })
  expect(await node.entity(job, 'one').ask('ended')).toMatchObject({ result })
})

describe("an app's value", () => {
  const app = defineApp({ name: 'pinned', compatibility: '0.5' })

  test('is stored, and yields to the operator', async () => {
    using folder = newFolder()
    const applied = []
    for (const options of [{}, { apps: [app] }, {}, { apps: [app], compatibility: '0.4' }]) {
      await using node = await startNode({ data: folder.path, ...options })
      applied.push(node.behaviour.appsDeclareOutages)
    }
    expect(applied).toEqual([false, true, true, false])
  })

  test('reaches the other nodes of a cluster', async () => {
    await using cluster = new TestCluster()
    const { node } = await cluster.start('a')
    await cluster.start('b', { apps: [app] })
    await cluster.advance(1_000)
    expect(node.behaviour.appsDeclareOutages).toBe(true)
  })

  test("must be known, and agree with the other apps'", async () => {
    expect(() => defineApp({ name: 'number', compatibility: 0.5 })).toThrow('compatibility is unknown')
    const apps = [app, defineApp({ name: 'older', compatibility: '0.4' })]
    await expect(startNode({ apps })).rejects.toMatchObject({ code: 'app-invalid' })
  })
})
