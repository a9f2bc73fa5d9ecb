// What the backup, `doctor` and `accept-loss` do about the data of a node that is down or was restored.
import { expect, onTestFinished, test, vi } from 'vitest'
import { Cluster } from '../../../../node/cluster/cluster.ts'
import { acceptLoss } from '../../../../node/commands/built-in/mirrors/accept-loss.ts'
import { copyFindings } from '../../../../node/service/doctor/copy-checks.ts'
import { BackupCoordinator } from '../../../../node/service/recovery/backup-coordinator.ts'
import { countingUnmirrored, library, Machines } from './machines.ts'

async function withoutC() {
  const cluster = await Machines.open('abc', [countingUnmirrored])
  cluster.kill('c')
  await cluster.advance(16_000)
  return cluster
}

test("a cut goes on without a node's per-node actor", async () => {
  await using cluster = await withoutC()
  const app = { peers: { call: (name) => Promise.reject(new Error(`asked ${name}`)) } }
  const parts = { access: {}, writer: { hold: async () => ({}) }, health: { waitFor: (_, work) => work } }
  const coordinator = new BackupCoordinator(cluster.node('a').node, app as any, parts as any)
  await expect(cluster.through(coordinator.cut())).rejects.toThrow('asked a')
})

test('a stopped actor without a live copy is a problem', async () => {
  await using cluster = await withoutC()
  expect([...copyFindings(cluster.node('a').node)]).toMatchObject([
    {
      level: 'problem',
      message: expect.stringMatching(/^1 stopped actors.*: starts\/c$/),
      hint: expect.stringMatching(/backup.*"accept-loss c"\.$/),
    },
  ])
})

test('a node that is restored from a backup does not count as current', async () => {
  await using cluster = await Machines.open()
  await cluster.all('kill', 'abc')
  const open = Cluster.open.bind(Cluster)
  const spy = vi.spyOn(Cluster, 'open')
  spy.mockImplementation((deps) => open({ ...deps, isFromBackup: deps.name === 'a' }))
  onTestFinished(() => spy.mockRestore())
  await cluster.all('boot', 'ab')
  await cluster.advance(6_000)
  expect(cluster.node('a').cluster.mirrors.copies.measure().shards[0]).toBeGreaterThan(0)
})

test('the preview of a loss says to which time each kind of data returns', async () => {
  await using cluster = await Machines.open('abc', [countingUnmirrored])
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
  await using cluster = await Machines.open('abc', [library, countingUnmirrored])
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
  await using cluster = await withoutC()
  const result = { waitingFor: null, uncopiedRoots: ['starts/c'], endsFloor: true }
  expect(await cluster.shrink('c')).toMatchObject(result)
  expect([...copyFindings(cluster.node('a').node)]).toEqual([])
  expect(await cluster.shrink('c')).toMatchObject(result)
})
