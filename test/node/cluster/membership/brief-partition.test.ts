// A node outlasts a partition as it does a pause, on either store.
import { expect, test } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { poster, shop } from '../roots/print-shop.ts'
import { Bank } from './bank.ts'

const load = [new URL('../roots/print-shop.ts', import.meta.url).pathname]
const names = ['a', 'b', 'c']

async function open(cluster) {
  shop.wait = (ms) => pause(cluster.clock, ms)
  await cluster.startAll(names, { load })
  await cluster.advance(3_000)
  return () => cluster.running.map(({ node }) => node.cluster.member)
}

test.for([
  ['embedded', 'a', 3_000, 'drop'],
  ['embedded', 'b', 2_000, 'drop'],
  ['embedded', 'c', 3_200, 'drop'],
  ['embedded', 'b', 2_500, 'reset'],
  ['postgres', 'b', 3_200, 'drop'],
])('%s: %s keeps its mailboxes through a cut of %i ms (%s)', async ([store, name, cutMs, flavour]) => {
  await using cluster = new Bank(store)
  const members = await open(cluster)
  const before = members()
  const refs = [...'klmnopqrs'].map((key) => cluster.node('c').node.entity(poster, key))
  const marks = Array.from({ length: 20 }, (_, mark) => mark)
  const homes = await cluster.through(Promise.all(refs.map((ref) => ref.ask('render', 1))))
  expect(homes).toContain(name)
  for (const ref of refs) {
    ref.tell('render', 2_000)
    for (const mark of marks) ref.tell('mark', mark)
  }
  await cluster.advance(100)

  const heal = cluster.cutOff([name], flavour)
  await cluster.advance(cutMs)
  heal()
  await cluster.advance(3_000)

  expect(members()).toEqual(before)
  for (const ref of refs) expect(await cluster.through(ref.ask('marks'))).toEqual(marks)
})

test('a node that only sends is removed after 3.5 s', async () => {
  const toleratedMs = 3_500
  await using cluster = new Bank()
  await open(cluster)
  const [a, b, c] = names.map((name) => cluster.peerOf(name))
  const { facts } = cluster.node('a').cluster
  const heal = cluster.network.partition({ from: [a, b], to: [c], flavour: 'drop', isOneWay: true })
  await cluster.advance(toleratedMs - 300)
  expect(facts.ended()).toEqual([])
  await cluster.advance(2_000)
  expect(facts.ended()).toMatchObject([{ name: 'c', decision: { why: expect.stringContaining('it sends') } }])
  heal()
})
