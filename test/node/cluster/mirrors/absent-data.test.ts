// What the backup, `doctor` and `accept-loss` do about the data of a node that is down or was restored.
import { expect, onTestFinished, test, vi } from 'vitest'
import { Cluster } from '../../../../node/cluster/cluster.ts'
import { acceptLoss } from '../../../../node/commands/built-in/mirrors/accept-loss.ts'
import { copyFindings } from '../../../../node/service/doctor/copy-checks.ts'
import { BackupCoordinator } from '../../../../node/service/recovery/backup-coordinator.ts'
import { countingUnmirrored, library, Machines } from './machines.ts'

async function withoutC(compatibility: string) {
  const cluster = await Machines.open(compatibility, 'abc', [countingUnmirrored])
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
    {
      level,
      message: expect.stringMatching(/^1 stopped actors.*: starts\/c$/),
      hint: expect.stringMatching(/backup.*"accept-loss c"\.$/),
    },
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
  await using cluster = await Machines.open('0.8', 'abc', [countingUnmirrored])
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

test('a cut without c restores all that a and b served, and only the missing root waits', async () => {
  await using cluster = await Machines.open('0.8', 'abc', [library, countingUnmirrored])
  for (const name of 'abc') await cluster.addToBook(name, `book-${name}`, 3)
  await cluster.advance(3_000)
  cluster.kill('c')
  await cluster.advance(6_000)
  await cluster.fill(4)
  await cluster.all('kill', 'ab')
  const open = Cluster.open.bind(Cluster)
  const spy = vi.spyOn(Cluster, 'open')
  spy.mockImplementation((deps) => open({ ...deps, isRestored: true, restoredNodes: ['a', 'b'] }))
  onTestFinished(() => spy.mockRestore())
  await cluster.all('boot', 'ab')
  const findings = () => [...copyFindings(cluster.node('a').node)]
  expect(findings()).toMatchObject([{ level: 'warning', message: expect.stringContaining('not finished') }])
  await cluster.advance(16_000)
  expect(findings()).toMatchObject([{ message: expect.stringMatching(/^1 stopped actors.*: starts\/c$/) }])
  await cluster.expectAllServed()
})

test('doctor forgets the per-node actor of a shrunk node at once, and a repeated shrink still names it', async () => {
  await using cluster = await withoutC('0.8')
  const result = { waitingFor: null, uncopiedRoots: ['starts/c'], endsFloor: true }
  expect(await cluster.shrink('c')).toMatchObject(result)
  expect([...copyFindings(cluster.node('a').node)]).toEqual([])
  expect(await cluster.shrink('c')).toMatchObject(result)
})
