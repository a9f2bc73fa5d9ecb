// The statistics from which the overview and doctor name hung handlers, backlogs and crash loops.
import { expect, test } from 'vitest'
import { defineEntity, startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { serviceCheck } from '../../../node/service/doctor/cluster-checks.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { temporaryFolder } from '../../actors/ledger/support.ts'
import { app, printer, twin } from './trouble-app.ts'

test('a hung handler is a problem for doctor', async () => {
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a', { apps: [app] })
  const hung = node.entity(twin, 'pump')
  hung.tell('probe')
  await cluster.advance(5_000)
  const check = (serviceCheck as any).run(
    {},
    { node, app: { state: { node }, cluster: { exposures: () => [] } } },
  )
  const findings = (await cluster.through<any[]>(check)).filter((one) => one.check === 'stuck work')
  expect(findings).toMatchObject([
    { level: 'problem', message: expect.stringContaining('"probe" of twin/pump') },
  ])
})

test('an entity that cannot be indexed is a problem for doctor', async () => {
  const options = { data: temporaryFolder(), threads: 0 }
  const spec = { state: () => ({ name: '' }), on: { rename: ({ state }, name) => void (state.name = name) } }
  const earlier = await startNode(options)
  await earlier.entity(defineEntity('user', spec), 'ada').ask('rename', null)
  await earlier.stop()
  await using node = await startNode(options)
  const user = defineEntity('user', { ...spec, index: ({ name }) => ({ name: name.toLowerCase() }) })
  await expect(node.query(user, {})).rejects.toMatchObject({ code: 'index-incomplete' })
  const findings = await (serviceCheck as any).run(
    {},
    { node, app: { state: { node }, cluster: { exposures: () => [] } } },
  )
  expect(findings.filter((one) => one.check === 'indexes' && one.level !== 'ok')).toMatchObject([
    { level: 'problem', message: expect.stringContaining('cannot index 1 of') },
  ])
})

test('the age of a backlog is known at its first reading, on any node, and a crash loop is named', async () => {
  await using cluster = new TestCluster()
  const { node } = (await cluster.startAll(['a', 'b', 'c'], { apps: [app] }))[2]!
  const ref = node.lookup(printer, 'printer')
  // Twice as many as it handles, so the oldest message has waited for half of the time.
  for (let ms = 0; ms < 40_000; ms += 500) {
    for (let count = 0; count < 10; count++) ref.tell('print')
    await cluster.advance(500)
  }
  const threads = (await cluster.through(node.admin.nodes())).flatMap((one) => one.statistics!.threads)
  const [backlog] = threads.flatMap(({ backlogs = [] }) => backlogs)
  expect(backlog!.path).toBe('printer')
  expect(Math.abs(backlog!.ageMs - 20_000)).toBeLessThan(1_000)
  expect(threads.flatMap(({ failing = [] }) => failing)).toMatchObject([{ path: 'poller' }])
})

test('doctor names a short mailbox that is far behind, and tells a crash loop from past restarts', async () => {
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a', { apps: [app] })
  for (let count = 0; count < 3; count++) await cluster.through(node.admin.restart('printer'))
  for (let count = 0; count < 500; count++) node.lookup(printer, 'printer').tell('print')
  await cluster.advance(35_000)
  const findings = await cluster.through<any[]>(
    (serviceCheck as any).run({}, { node, app: { state: { node }, cluster: { exposures: () => [] } } }),
  )
  expect(findings.filter(({ check }) => check === 'mailbox')).toMatchObject([
    {
      level: 'warning',
      message: expect.stringMatching(/^printer has 1\d\d waiting messages, the oldest for 3\d s$/),
    },
  ])
  const restarts = findings.filter(({ check }) => check === 'restarts').map(({ hint }) => hint)
  expect(restarts).toEqual(['Run "why poller".', 'It is not failing now. Run "why printer".'])
})

test('the statistics mark a thread to which no other root can move', async () => {
  await using node = await startTestNode({ threads: 1, load: [`${import.meta.dirname}/trouble-app.ts`] })
  await node.spawn(printer, { name: 'alone', place: 'dedicated' })
  const [{ statistics }] = await node.admin.nodes()
  expect(statistics.threads.map(({ isDedicated }) => isDedicated)).toEqual([undefined, undefined, true])
})
