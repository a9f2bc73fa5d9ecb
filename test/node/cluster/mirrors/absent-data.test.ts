// What the backup, `doctor` and `accept-loss` do about the data of a node that is down or was restored.
import { expect, onTestFinished, test, vi } from 'vitest'
import { Cluster } from '../../../../node/cluster/cluster.ts'
import { acceptLoss } from '../../../../node/commands/built-in/mirrors/accept-loss.ts'
import { copyFindings } from '../../../../node/service/doctor/cluster-checks.ts'
import { BackupCoordinator } from '../../../../node/service/recovery/backup-coordinator.ts'
import { counting, Machines } from './machines.ts'

async function withoutC(compatibility: string) {
  const cluster = await Machines.open(compatibility, 'abc', [counting])
  cluster.kill('c')
  await cluster.advance(16_000)
  return cluster
}

test.each([
  ['0.8', 'asked a'],
  ['0.7', 'starts/c'],
])("with %s, a cut without a node's per-node actor ends with: %s", async (compatibility, message) => {
  await using cluster = await withoutC(compatibility)
  const app = { peers: { call: (name) => Promise.reject(new Error(`asked ${name}`)) } }
  const parts = { access: {}, writer: { hold: async () => ({}) }, health: { waitFor: (_, work) => work } }
  const coordinator = new BackupCoordinator(cluster.node('a').node, app as any, parts as any)
  await expect(cluster.through(coordinator.cut())).rejects.toThrow(message)
})

test.each([
  ['0.8', 'problem'],
  ['0.7', 'warning'],
])('with %s, a stopped actor without a live copy is a %s', async (compatibility, level) => {
  await using cluster = await withoutC(compatibility)
  expect([...copyFindings(cluster.node('a').node)]).toMatchObject([
    { level, message: expect.stringContaining('1 stopped actors'), hint: expect.stringContaining('backup') },
  ])
})

test.each([
  ['0.8', 'isFromJournalBackup', false],
  ['0.7', 'isFromJournalBackup', true],
  ['0.7', 'isFromBackup', false],
  ['0.6', 'isFromBackup', true],
])('with %s, a node that %s counts as current: %s', async (compatibility, marker, isCurrent) => {
  await using cluster = await Machines.open(compatibility)
  await cluster.all('kill', 'abc')
  const open = Cluster.open.bind(Cluster)
  const spy = vi.spyOn(Cluster, 'open')
  spy.mockImplementation((deps) => open({ ...deps, [marker]: deps.name === 'a' }))
  onTestFinished(() => spy.mockRestore())
  await cluster.all('boot', 'ab')
  await cluster.advance(6_000)
  expect(cluster.node('a').cluster.mirrors.copies.measure().shards[0] === 0).toBe(isCurrent)
})

test('the preview of a loss says to which time each kind of data returns', async () => {
  await using cluster = await Machines.open('0.8', 'abc', [counting])
  const writtenMs = cluster.clock.wall()
  const restore = cluster.remainsOf('a').imageOfJournal()
  await cluster.advance(6_000)
  await cluster.fill(12)
  await cluster.advance(6_000)
  await cluster.all('kill', 'abc')
  restore()
  cluster.moreApps = []
  await cluster.all('boot', 'ab')
  await cluster.advance(6_000)
  const context = { node: cluster.node('b').node }
  const { returnsTo } = await cluster.through(acceptLoss.run({ holder: 'c', confirm: false }, context))
  expect(returnsTo).toEqual([
    { kind: 'item/*', at: expect.any(String) },
    { kind: 'starts/c', at: null },
  ])
  expect(Date.parse(returnsTo[0].at)).toBeLessThanOrEqual(writtenMs)
})
