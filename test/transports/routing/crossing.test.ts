// Tests of a crossing: two runtimes that each believe that the other has a root, and wait for each other's markers.
import { expect, test } from 'vitest'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { giveBack } from '../../../transports/routing/crossing.ts'
import { Route } from '../../../transports/routing/route.ts'
import { RuntimeMesh } from './runtime-mesh.ts'
import type { RoutedMessage } from '../../../transports/routing/routed-message.ts'

/** Has each of so many runtimes believe that the next one has a root, and wait for its marker. */
function ring(mesh: RuntimeMesh, size: number): void {
  for (let here = 0; here < size; here++) {
    const thread = (here + 1) % size
    const { roads } = mesh.endpoint(here)
    const road = new Route({ top: 'a', thread, epoch: 0 })
    const link = roads.links.get(thread)!
    roads.map.add(road)
    road.open(link)
    roads.flushes.begin(road, link)
  }
}

test.each([
  ['a third one', 2],
  ['one of them', 0],
])(
  'two that wait for each other find the root in %s, and what they have sent gets there',
  async (_, thread) => {
    const mesh = new RuntimeMesh(3)
    ring(mesh, 2)
    await mesh.settle()
    for (const payload of [1, 2]) mesh.ref(0, 'a').tell('note', payload)
    for (const payload of [-1, -2]) mesh.ref(1, 'a').tell('note', payload)
    await mesh.settle()
    expect(mesh.endpoint(0).roads.held + mesh.endpoint(1).roads.held).toBe(6)
    const log = await mesh.root(thread, 'a')
    await mesh.clock.advance(5_000)
    expect(log.filter((one) => Number(one) > 0)).toEqual([1, 2])
    expect(log.filter((one) => Number(one) < 0)).toEqual([-1, -2])
  },
)

test.each([0, 1])(
  'what has come back to its sender goes before what waits at the other one still, whichever of them is late: %i',
  async (late) => {
    const mesh = new RuntimeMesh(3)
    ring(mesh, 2)
    const [here, there] = [mesh.endpoint(0).roads, mesh.endpoint(1).roads]
    const [road, other] = [here.map.get('a')!, there.map.get('a')!]
    for (const payload of ['first', 'second']) mesh.ref(0, 'a').tell('note', payload)
    const [first, second] = here.map.release(road) as Extract<RoutedMessage, { type: 'message' }>[]
    here.map.hold(road, { ...first!, via: [0, 1, 0] })
    there.map.hold(other, { ...second!, via: [0, 1] })
    await mesh.clock.advance(100)
    const { roads } = mesh.endpoint(late)
    const [begun] = roads.all()
    roads.flushes.begin(begun!, begun!.link!)
    const log = await mesh.root(2, 'a')
    await mesh.clock.advance(5_000)
    expect(log).toEqual(['first', 'second'])
  },
)

test('nothing is given back for a marker that came by way of a third one: its owner may send here at once', () => {
  const mesh = new RuntimeMesh(3)
  const { roads } = mesh.endpoint(0)
  const road = new Route({ top: 'a', thread: 1, epoch: 0 })
  roads.map.add(road)
  road.open(roads.links.get(1)!)
  const to = new RemoteAddress('a')
  const given: unknown[] = []
  const gives = (): boolean =>
    giveBack(road, { map: roads.map, here: 0, send: (one) => void given.push(one.type) })
  roads.map.hold(road, { type: 'flush', to, id: 7, replyTo: 1, from: 2 })
  expect([gives(), given]).toEqual([false, []])
  roads.map.hold(road, { type: 'flush', to, id: 8, replyTo: 1 })
  expect([gives(), given]).toEqual([true, ['flush', 'flush']])
})

test('three that wait for each other in a ring find the root in a fourth one, and what they have sent gets there in order', async () => {
  const mesh = new RuntimeMesh(4)
  ring(mesh, 3)
  await mesh.settle()
  const tellAll = (what: string): void => {
    for (const thread of [0, 1, 2]) mesh.ref(thread, 'a').tell('note', `${thread} ${what}`)
  }
  tellAll('first')
  await mesh.settle()
  const log = await mesh.root(3, 'a')
  tellAll('second')
  await mesh.clock.advance(5_000)
  for (const thread of [0, 1, 2])
    expect(log.filter((one) => String(one).startsWith(String(thread)))).toEqual([
      `${thread} first`,
      `${thread} second`,
    ])
  expect(mesh.endpoints.map(({ roads }) => roads.flushing)).toEqual([0, 0, 0, 0])
})

test('two that wait for each other by way of a third one, after much has gone round, find the root too', async () => {
  const mesh = new RuntimeMesh(4)
  for (const [here, there, former] of [
    [0, 2, 1],
    [1, 0, undefined],
    [2, 1, 0],
  ] as const) {
    const { roads } = mesh.endpoint(here)
    const road = new Route({ top: 'a', thread: there, epoch: 0 })
    const link = roads.links.get(there)!
    roads.map.add(road)
    road.open(link)
    if (former === undefined) continue
    // What is not given here is not used.
    road.count({ type: 'message', via: [former, here] } as unknown as RoutedMessage, link)
    roads.flushes.begin(road, link)
  }
  await mesh.settle()
  for (const thread of [0, 2]) mesh.ref(thread, 'a').tell('note', thread)
  const log = await mesh.root(3, 'a')
  await mesh.clock.advance(5_000)
  expect(log.toSorted()).toEqual([0, 2])
})

test('what two that wait for each other have for a root that is nowhere becomes dead letters', async () => {
  const mesh = new RuntimeMesh(2)
  ring(mesh, 2)
  await mesh.settle()
  for (const thread of [0, 1]) mesh.ref(thread, 'a').tell('note', thread)
  await mesh.clock.advance(5_000)
  expect(mesh.endpoints.map(({ roads }) => roads.flushing + roads.held)).toEqual([0, 0])
  expect([0, 1].flatMap((thread) => mesh.dead(thread).map(({ reason }) => reason))).toEqual([
    'actor-unknown',
    'actor-unknown',
  ])
})

test('a marker that comes to where its owner is sent back to goes there at once, while nobody knows yet who is wrong', async () => {
  const mesh = new RuntimeMesh(2)
  ring(mesh, 2)
  await mesh.settle()
  for (const { roads } of mesh.endpoints) for (const road of roads.all()) road.open(road.link!)
  mesh.holdAnswers()
  const { roads } = mesh.endpoint(0)
  const [road] = roads.all()
  roads.flushes.begin(road!, road!.link!)
  await mesh.settle()
  expect(road!.isOver).toBe(true)
})
