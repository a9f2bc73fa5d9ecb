// Replicas over a long life: they leave the heap with their actors, and replace what a disk has lost.
import { expect, onTestFinished, test, vi } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { AppClock } from '../../../../node/platform/app-clock.ts'
import { pageKey } from '../../../../node/journal/index/keys.ts'
import { Scrubber } from '../../../../node/service/recovery/scrubber.ts'
import { MemoryTables } from '../../../../scenarios/testing/disk/memory-table.ts'
import { fill, profile } from './profile.ts'
import type { DiskJournal } from '../../../../node/journal/disk-journal.ts'

const load = [new URL('profile.ts', import.meta.url).pathname]
const notes = ['the first', 'the second', 'the last']
const names = ['a', 'b', 'c']

test('a mirror keeps nothing in memory for a passivated entity', async () => {
  await using cluster = new TestCluster()
  await cluster.startAll(names, { load })
  await cluster.advance(3_000)
  const nodes = names.map((name) => cluster.node(name).node)
  for (const node of nodes) node.entityManager.define(profile, { idleMs: 3_000 })
  const open = () => nodes.reduce((sum, node) => sum + node.cluster!.mirrors!.server.openCount, 0)
  for (const note of ['first', 'second']) {
    for (let key = 0; key < 20; key++)
      await cluster.through(fill(nodes[0]!.entity(profile, `${key}`), note, 1))
    expect(open()).toBeGreaterThanOrEqual(20)
    await cluster.advance(8_000)
    expect(open()).toBe(0)
  }
})

async function withDisks() {
  const opened = vi.spyOn(MemoryTables.prototype, 'open')
  onTestFinished(() => opened.mockRestore())
  const journals = new Map<string, DiskJournal>()
  const recorded = (name, journal) => journals.set(name, journal).get(name)!
  const cluster = new TestCluster({ journal: 'disk', recorded })
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  await cluster.startAll(names, { load })
  await cluster.advance(3_000)
  const adaOn = (name: string) => cluster.node(name).node.entity(profile, 'ada')
  for (const note of notes) await cluster.through(fill(adaOn('a'), note, 1))
  const { facts } = cluster.node('a').node.cluster!
  const { name: owner, mirrors } = facts.member(facts.shardOf('profile/ada')!.owner)!

  /** Damages one record in the log, and its page in the index. */
  async function damage(name: string, note: string) {
    await cluster.through(journals.get(name)!.verify({}))
    const table = await opened.mock.results[[...journals.keys()].indexOf(name)]!.value
    for await (const pages of table.range({ gte: pageKey('profile/ada', 0), lt: pageKey('profile/ada', 99) }))
      await table.write(pages.map(([key]) => [key, Buffer.from('unreadable')]))
    const { disk } = cluster.remainsOf(name)!
    for (const file of disk.files().filter((one) => one.startsWith('/journal/log/'))) {
      const at = Buffer.from(disk.contents(file)).indexOf(note)
      if (at >= 0) disk.flip(file, at * 8)
    }
  }

  /** @returns what the scrubber has logged */
  async function scrub(name: string) {
    const { node } = cluster.node(name)
    const lines: string[] = []
    const jobs: (() => Promise<void>)[] = []
    const log = { warn: (line) => lines.push(line), error: (line) => lines.push(line) }
    const [clock, { signal }] = [new AppClock(node.runtime.host.clock), new AbortController()]
    const app = { clock, signal, log, upkeep: (_ms, _name, job) => jobs.push(job) }
    await cluster.through(
      new Scrubber(app as never, journals.get(name)!.scrubbing, node.cluster!.mirrors).pass(),
    )
    for (let round = 0; round < 3; round++) await cluster.through(jobs.at(-1)!())
    await cluster.advance(20_000)
    return lines
  }
  return { cluster, journals, adaOn, damage, scrub, owner, mirror: facts.member(mirrors[0]!)!.name }
}

test.each([
  ['owner', 'the second'],
  ['owner', 'the last'],
  ['mirror', 'the second'],
  ['mirror', 'the last'],
] as const)('the %s gets %s record from its peer without a restart', async (role, note) => {
  const { cluster, journals, adaOn, damage, scrub, ...holders } = await withDisks()
  const victim = holders[role]
  await damage(victim, note)
  expect(await scrub(victim)).toEqual([
    expect.stringContaining('no good copy'),
    expect.stringContaining('has been repaired'),
  ])
  expect((await cluster.through(journals.get(victim)!.verify({}))).findings).toEqual([])
  for (const name of names.filter((one) => one !== victim)) {
    cluster.kill(name)
    await cluster.advance(15_000)
    expect(await cluster.through(adaOn(victim).ask('notes'))).toEqual(notes)
    await cluster.through(cluster.begin(name, { load }))
    await cluster.advance(15_000)
  }
})

test('discards nothing if the peer has no good copy either', async () => {
  const { cluster, journals, damage, scrub, owner, mirror } = await withDisks()
  const { member } = cluster.node(mirror).node.cluster!
  for (const name of [owner, mirror]) await damage(name, 'the second')
  expect(await scrub(mirror)).toEqual([expect.stringContaining('no good copy')])
  expect(cluster.node(mirror).node.cluster!.member).toBe(member)
  expect(await cluster.through(journals.get(mirror)!.head('profile/ada'))).toMatchObject({ isEnded: false })
})
