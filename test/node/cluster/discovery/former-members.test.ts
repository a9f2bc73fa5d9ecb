// A node keeps the names of former members, but dials only the recent ones.
import { expect, onTestFinished, test, vi } from 'vitest'
import { AddressBook } from '../../../../node/cluster/discovery/address-book.ts'
import { Peers } from '../../../../node/cluster/peers/peers.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

/** @returns the number of nodes that are dialled when a cluster with this many former members restarts */
async function dialledAtRestart(pods) {
  await using cluster = new TestCluster()
  const names = ['a', 'b', 'c']
  await cluster.startAll(names)
  const openBook = async () => {
    const book = new AddressBook(cluster.remainsOf('a').files, 'peers')
    await book.open()
    return book
  }
  const restart = () => cluster.through(Promise.all(names.map((name) => cluster.begin(name, { seeds: [] }))))
  const killAll = () => names.forEach((name) => cluster.kill(name))

  killAll()
  const book = await openBook()
  const former = Array.from({ length: pods }, (_, pod) => ({
    peer: `pod-${pod}`,
    name: `pod-${pod}`,
    addresses: [`memory/pod-${pod}`],
  }))
  book.save([...book.entries, ...former])
  await book.settled()
  await restart()
  await cluster.advance(1_000)

  killAll()
  const handshake = vi.spyOn(Peers.prototype, 'handshake')
  onTestFinished(() => handshake.mockRestore())
  await restart()
  const dialled = new Set(handshake.mock.calls.map(([{ peer }]) => peer)).size
  handshake.mockRestore()
  const { entries } = await openBook()
  expect(entries.map(({ name }) => name).slice(2)).toEqual(former.map(({ name }) => name))
  return dialled
}

test('a restart dials as many nodes after 900 former members as after 90', async () => {
  const dialled = await dialledAtRestart(90)
  expect(dialled).toBeGreaterThan(3)
  expect(await dialledAtRestart(900)).toBe(dialled)
})
