// Changes of single edges bypass the node's state, and must leave the index as that state would.
import fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { NodeDocument } from '../../../../actors/graph/store/node-document.ts'
import { deliver, eventually, folderWith, nextEntry, trio } from '../support.ts'

const link = (to: number, weight = 0) =>
  ({ op: 'link', from: 'hub', type: 'has', to: `n${to}`, properties: { weight } }) as const

async function withHub() {
  const { devices, settle } = await trio()
  const spokes = Array.from({ length: 150 }, (_, n) => [{ op: 'put', id: `n${n}` } as const, link(n)])
  devices[0].graph.update([{ op: 'put', id: 'hub' }, ...spokes.flat()])
  settle()
  return { devices, settle }
}

test("neither the writer nor a receiver reads a hub's other edges", async () => {
  const { devices, settle } = await withHub()
  const reads = vi.spyOn(NodeDocument.prototype, 'read')
  onTestFinished(() => reads.mockRestore())
  const loads = vi.spyOn(devices[0].graph.index.documents, 'updates')
  for (let weight = 1; weight <= 40; weight++) {
    expect(devices[weight % 3]!.graph.update([link(0, weight)]).changed).toEqual(['hub'])
    settle()
  }
  expect([reads.mock.calls.length, loads.mock.calls.length]).toEqual([0, 1])
  for (const { graph } of devices) {
    expect(graph.update([link(0, 40)]).changed).toEqual([])
    expect(graph.diff('hub', 1)).toEqual([
      { field: 'edge:has\tn0', before: { weight: 0 }, after: { weight: 40 } },
    ])
  }
})

test('a received import is applied over several turns', async () => {
  const [sender, receiver] = (await trio()).devices
  await sender.import(
    folderWith({ 'a.csv': `id\n${Array.from({ length: 1_000 }, (_, n) => `n${n}\n`).join('')}` }),
  )
  for (let entry = 0; entry < sender.graph.version; entry++) receiver.log.receive(nextEntry(sender, receiver))
  let nowMs = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 20))
  receiver.graph.applyAfterAttachments()
  clock.mockRestore()
  expect(receiver.graph.index.size).toBeLessThanOrEqual(500)
  await eventually(() => receiver.graph.index.size).toBe(1_000)
})

test('a failed commit leaves nothing in the open document', async () => {
  const { devices, settle } = await withHub()
  const { graph } = devices[0]
  const fail = vi.fn<() => void>().mockThrow(new Error('disk full'))
  expect(() => graph.transact((transaction) => transaction.apply(link(0, 1)), 'local', fail)).toThrow(
    'disk full',
  )
  graph.update([link(1, 1)])
  settle()
  for (const device of devices)
    expect(device.graph.diff('hub', 1).map(({ field }) => field)).toEqual(['edge:has\tn1'])
})

test.each([1, 2, 3])('through concurrent edits, each index equals its documents, seed %i', async (seed) => {
  const { devices, settle } = await withHub()
  const edgesOf = ({ graph }: (typeof devices)[0]) =>
    new Map(
      graph
        .edges({ from: 'hub', limit: 999 })
        .map(({ to, properties }) => [`edge:has\t${to}`, JSON.stringify(properties)]),
    )
  for (const [who, action, to, weight] of fc.sample(fc.tuple(fc.nat(2), fc.nat(7), fc.nat(8), fc.nat(9)), {
    seed,
    numRuns: 80,
    unbiased: true,
  })) {
    const device = devices[who]!
    if (action < 3)
      device.graph.update([
        link(to, weight),
        ...(action === 0 ? [{ op: 'put', id: 'hub', properties: { weight } } as const] : []),
      ])
    else if (action === 3) device.graph.update([{ ...link(to), op: 'unlink' }])
    else if (action < 6) deliver(devices[to % 3]!, device)
    else settle()
    const { fields } = device.graph.index.stateAt('hub')
    expect(edgesOf(device)).toEqual(new Map([...fields].filter(([key]) => key.startsWith('edge:'))))
    expect(JSON.stringify(device.graph.get('hub').properties['weight'])).toBe(fields.get('property:weight'))
  }
  settle()
  for (const device of devices) expect(edgesOf(device)).toEqual(edgesOf(devices[0]))
})
