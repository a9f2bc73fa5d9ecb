// The tests of lost ways: what a lost node has sent on goes no further, and two runtimes that wait for each other's markers give way.
import { describe, expect, test } from 'vitest'
import { settling } from '../../../runtime/cell-flags.ts'
import { IdTranslator } from '../../../transports/link/id-translation.ts'
import { Envelope } from '../../../runtime/messaging/envelope.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { LostWays, wasSentOnBy } from '../../../transports/routing/lost-ways.ts'
import { memoryWires } from '../../../transports/memory/memory-wire.ts'
import { RuntimeMesh } from './runtime-mesh.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { RoutedMessage } from '../../../transports/routing/routed-message.ts'

function message(name: string, via: readonly number[] | undefined): RoutedMessage {
  const to = new RemoteAddress('r')
  return {
    type: 'message',
    to,
    envelope: new Envelope(to, name, null, undefined, undefined),
    hops: via?.length ?? 0,
    via,
  }
}

describe('what was sent on by a node', () => {
  test.each<[via: readonly number[] | undefined, is: boolean]>([
    [undefined, false],
    [[-3, 0], false],
    [[-3, -3, 0], false],
    [[-4, -3, 0], true],
    [[-3, -4, -3, 0], true],
    [[-3, -4, 0], false],
  ])('by way of %j: %s', (via, is) => {
    expect(wasSentOnBy(-3, via)).toBe(is)
  })

  test('and waits here for its way is a dead letter once that node is lost; what is from the node itself waits on', async () => {
    const mesh = new RuntimeMesh(1)
    const { roads, runtime } = mesh.endpoint(0)
    mesh.holdAnswers()
    roads.route(message('sent on', [-4, -3, 0]))
    roads.route(message('its own', [-3, 0]))
    new LostWays(roads, undefined).nodeLost(-3)
    expect(runtime.host.deadLetters.counts()).toEqual({ 'node-lost': 1 })
    expect(mesh.dead(0)).toEqual([{ reason: 'node-lost', name: 'sent on' }])
    expect(roads.held).toBe(1)
  })

  test('and waits here is a dead letter as soon as the wire to that node closes: it may be long until the cluster says that it is lost', async () => {
    const mesh = new RuntimeMesh(1)
    const endpoint = mesh.endpoint(0)
    const [own, other] = memoryWires(mesh.clock)
    endpoint.link(-3, own)
    mesh.holdAnswers()
    endpoint.roads.route(message('sent on', [-4, -3, 0]))
    endpoint.roads.route(message('its own', [-3, 0]))
    other.cut()
    await mesh.settle()
    expect(mesh.dead(0)).toEqual([{ reason: 'node-lost', name: 'sent on' }])
  })

  test('and waits on a road that is held is a dead letter too, and what waits behind it keeps its place', async () => {
    const mesh = new RuntimeMesh(2)
    const log = await mesh.root(0, 'r')
    mesh.leave(0, 'r')
    const { roads } = mesh.endpoint(0)
    roads.route(message('sent on', [-4, -3, 0]))
    mesh.ref(0, 'r').tell('note', 1)
    mesh.ref(0, 'r').tell('note', 2)
    new LostWays(roads, undefined).nodeLost(-3)
    expect(mesh.dead(0)).toEqual([{ reason: 'node-lost', name: 'sent on' }])
    roads.local.movedOut(await mesh.come(1, 'r', log))
    await mesh.settle()
    expect(log).toEqual([1, 2])
  })

  test('that is lost already is not taken in any more, nor is what others bring from it; what waits in a thread is', () => {
    const { roads } = new RuntimeMesh(1).endpoint(0)
    const ways = new LostWays(roads, undefined)
    expect(ways.leadsTo([-4, -3], -3)).toBe(false)
    roads.links.lose(-3)
    // It may be a member again by now, and have sent newer itself.
    expect([ways.leadsTo([-4, -3], -3), ways.leadsTo([-3, -4], -4)]).toEqual([true, true])
    expect([ways.leadsTo(undefined, -3), ways.leadsTo([-3, 0, 1], 1)]).toEqual([false, false])
  })
})

test('a node that was removed lets go of all that came from others, and takes in no more of it until it is a member again', () => {
  const mesh = new RuntimeMesh(1)
  const { roads } = mesh.endpoint(0)
  const border = new IdTranslator()
  const ways = new LostWays(roads, border)
  mesh.holdAnswers()
  roads.route(message('from another', [-4, 0]))
  roads.route(message('from here', undefined))
  ways.removed()
  expect(mesh.dead(0)).toEqual([{ reason: 'node-lost', name: 'from another' }])
  expect(roads.held).toBe(1)
  const ours = [ways.leadsTo([2, 0, 1], 0), ways.leadsTo(undefined, 1)]
  expect(ours).toEqual([false, false])
  expect([ways.leadsTo([-4, 0, 1], 0), ways.leadsTo(undefined, -4)]).toEqual([true, true])
  border.member = 7
  expect([ways.leadsTo([-4, 0, 1], 0), ways.leadsTo(undefined, -4)]).toEqual([false, false])
})

test('what comes from the mailbox of one who has left is known by the way that it came there', () => {
  const mesh = new RuntimeMesh(1)
  const { roads, runtime } = mesh.endpoint(0)
  mesh.holdAnswers()
  for (const via of [[-4], undefined]) {
    const to = new RemoteAddress('r')
    const name = via === undefined ? 'from here' : 'from another'
    runtime.host.remoting!.send(to, new Envelope(to, name, null, undefined, undefined, via))
  }
  new LostWays(roads, undefined).removed()
  expect(mesh.dead(0)).toEqual([{ reason: 'node-lost', name: 'from another' }])
  expect(roads.held).toBe(1)
})

/** Two that think of each other that they have a root, which lives in the third. */
class Mistaken extends RuntimeMesh {
  override homeFor(thread: number, path: string): Home | undefined {
    return thread === 2 ? super.homeFor(thread, path) : { top: 'r', thread: 1 - thread, epoch: 1 }
  }
}

test('two that wait behind each other for their markers to come back let go what is the other one’s', async () => {
  const mesh = new Mistaken(3)
  const log = await mesh.root(2, 'r')
  const home = { top: 'r', thread: 2, epoch: 9 }
  for (const thread of [0, 1]) mesh.ref(thread, 'r').tell('note', `first of ${thread}`)
  for (const thread of [0, 1]) mesh.endpoint(thread).roads.moved(home)
  for (const thread of [0, 1]) mesh.ref(thread, 'r').tell('note', `second of ${thread}`)
  await mesh.settle()
  expect(log).toEqual([])
  await mesh.clock.advance(1_000)
  await mesh.settle()
  for (const thread of [0, 1])
    expect(log.filter((one) => String(one).endsWith(`of ${thread}`))).toEqual([
      `first of ${thread}`,
      `second of ${thread}`,
    ])
  expect(mesh.endpoint(0).roads.flushing + mesh.endpoint(1).roads.flushing).toBe(0)
})

/** The second runtime is one of another node, as the first one sees it. */
class Across extends RuntimeMesh {
  override homeFor(thread: number, path: string): Home | undefined {
    return thread === 1 ? { top: 'r', thread: -9, epoch: 1 } : super.homeFor(thread, path)
  }
}

test('what another node has sent itself, and waits here for a root that is just coming, is known as from there', async () => {
  const mesh = new Across(2)
  await mesh.root(0, 'r')
  const [here, there] = memoryWires(mesh.clock)
  const { roads, runtime } = mesh.endpoint(0)
  mesh.endpoint(0).link(-4, here)
  mesh.endpoint(1).link(-9, there)
  runtime.cellAt('r')!.flags |= settling
  roads.local.moveStarted({ top: 'r', thread: 0, epoch: 1 })
  mesh.ref(1, 'r').tell('note', 'late')
  await mesh.settle()
  expect(roads.held).toBe(1)
  new LostWays(roads, undefined).removed()
  expect([roads.held, mesh.dead(0)]).toEqual([0, [{ reason: 'node-lost', name: 'note' }]])
})
