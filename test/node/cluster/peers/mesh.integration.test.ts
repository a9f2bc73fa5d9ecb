// Tests routing around broken and degraded links in a simulated cluster.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { defineActor } from 'troupe'
import { MemoryNode } from '../../../../transports/memory/memory-network-node.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { DialTarget, Purpose } from '../../../../runtime/contracts/transport.ts'
import type { ClusterNodeOptions } from '../../../../scenarios/testing/test-cluster.ts'

const recorder = defineActor('recorder', {
  state: () => ({ received: [] as number[] }),
  on: {
    add({ state }, value: number | Uint8Array | string) {
      state.received.push(typeof value === 'number' ? value : value.length)
    },
    all: ({ state }) => state.received,
  },
})

/** A cluster whose links can be degraded while their streams are open. */
class Net implements AsyncDisposable {
  readonly #shapes = new Map<string, { latencyMs: number; loss?: number; bytesPerMs?: number }>()
  readonly cluster = new TestCluster({ shapeOf: (from, to) => this.link(from, to) })

  static async open(
    names: string,
    optionsOf: (name: string) => ClusterNodeOptions = () => ({}),
  ): Promise<Net> {
    const net = new Net()
    for (const name of names) await net.cluster.start(name, optionsOf(name))
    await net.cluster.advance(2_000)
    return net
  }

  link(one: string, other: string) {
    const key = [one, other].toSorted().join(' ')
    if (!this.#shapes.has(key)) this.#shapes.set(key, { latencyMs: 1 })
    return this.#shapes.get(key)!
  }

  cut(pairs: string, flavour: 'drop' | 'reset' = 'drop'): () => void {
    const heals = pairs.split(' ').map((pair) => this.cluster.cutOff([pair[0]!], flavour, [pair[1]!]))
    return () => heals.forEach((heal) => heal())
  }

  mesh(name: string) {
    return this.cluster.node(name).cluster.peerNetwork.mesh
  }

  /** The relays as one word; undefined without a working path. */
  via(from: string, to: string): string | undefined {
    const current = this.mesh(from).routes.get(to)?.current
    return current?.isSilent === false ? current.via.join('') : undefined
  }

  /** Changes when a node is removed, even if it rejoins. */
  get members(): string[] {
    return this.cluster.running.map(({ cluster }) => `${cluster.member} of ${cluster.facts.memberCount}`)
  }

  async recorderOn(home: string, sender: string) {
    const { cluster } = this
    await cluster.through(cluster.node(home).node.spawn(recorder, 'recorder'))
    await cluster.until(() => cluster.node(sender).cluster.knows('recorder'))
    return cluster.node(sender).node.find('recorder')!
  }

  async [Symbol.asyncDispose](): Promise<void> {
    expect(this.cluster.thrown).toEqual([])
    await this.cluster[Symbol.asyncDispose]()
  }
}

/** Makes dials take longer, unless they are cancelled. */
function delayDials(delayMsOf: (from: string, target: DialTarget, purpose: Purpose) => number): void {
  const dial = Reflect.get(MemoryNode.prototype, 'dial')
  const spy = vi.spyOn(MemoryNode.prototype, 'dial')
  spy.mockImplementation(async function (this: MemoryNode, target, purpose, signal) {
    const delayMs = delayMsOf(this.peer, target, purpose)
    if (delayMs > 0)
      await new Promise<void>((resolve) => {
        this.clock.alarm(this.clock.now() + delayMs, resolve)
        signal.addEventListener('abort', () => resolve(), { once: true })
      })
    return await dial.call(this, target, purpose, signal)
  })
  onTestFinished(() => spy.mockRestore())
}

const ringChords = 'ac ad bd be ce'

describe('a failed link', () => {
  test.each(['drop', 'reset', 'one-way'] as const)(
    'to the leader (%s) is bypassed before the lease expires, loses no message and is used again after repair',
    async (flavour) => {
      await using net = await Net.open('abc')
      const { cluster, members } = net
      const target = await net.recorderOn('a', 'c')
      const heal =
        flavour === 'one-way'
          ? cluster.network.partition({ from: ['c'], to: ['a'], isOneWay: true, flavour: 'drop' })
          : net.cut('ac', flavour)
      let sent = 0
      const sendFor = async (ms: number) => {
        for (let atMs = 0; atMs < ms; atMs += 50) {
          target.tell('add', sent++)
          await cluster.advance(50)
          expect(cluster.node('c').cluster.mayAct).toBe(true)
        }
      }
      await sendFor(800)
      expect([net.via('c', 'a'), net.via('a', 'c')]).toEqual(['b', 'b'])
      await sendFor(12_000)
      heal()
      await sendFor(15_000)
      expect([net.via('c', 'a'), net.mesh('c').routes.get('a')?.switches]).toEqual(['', 2])
      expect(await cluster.through(target.ask('all'))).toEqual(Array.from({ length: sent }, (_, at) => at))
      expect(net.members).toEqual(members)
      expect(net.mesh('b').relayed.connections).toBe(0)
    },
  )

  test('in a ring is bypassed over three relays, and the short paths return', async () => {
    await using net = await Net.open('abcde')
    const { cluster, members } = net
    net.cut(ringChords)
    await cluster.advance(3_000)
    expect([net.via('a', 'c'), net.via('e', 'b')]).toEqual(['b', 'a'])
    const heal = net.cut('ab')
    await cluster.until(() => net.via('a', 'b') === 'edc', 1_000)
    await cluster.advance(12_000)
    expect([net.via('b', 'a'), net.via('a', 'c'), net.via('e', 'b')]).toEqual(['cde', 'ed', 'dc'])
    heal()
    await cluster.until(
      () => [net.via('a', 'b'), net.via('a', 'c'), net.via('e', 'b')].join() === ',b,a',
      30_000,
    )
    expect(net.members).toEqual(members)
  })

  test('is bypassed by large messages too, within the relay window', async () => {
    await using net = await Net.open('abc')
    const target = await net.recorderOn('a', 'c')
    target.tell('add', new Uint8Array(200_000))
    await net.cluster.advance(1_000)
    net.link('a', 'b').bytesPerMs = 5_000
    net.cut('ac')
    target.tell('add', new Uint8Array(8_000_000))
    expect(await net.cluster.through(target.ask('all'))).toEqual([200_000, 8_000_000])
    expect(net.mesh('b').relayed.bytes).toBeGreaterThan(8_000_000)
    expect([...net.cluster.node('b').cluster.peerNetwork.peers.refused.keys()]).not.toContain(
      'relay-overflow',
    )
  })

  test('is bypassed even if the handshakes on the only path take seconds', async () => {
    await using net = await Net.open('abc')
    const { members } = net
    delayDials((from, _, purpose) => (from === 'a' && purpose === 'mesh' ? 6_000 : 0))
    net.cut('bc')
    await net.cluster.advance(12_000)
    expect([net.via('b', 'c'), net.members]).toEqual(['a', members])
  })

  test('is bypassed within the relay quota, and no node loses its lease', async () => {
    await using net = await Net.open('abc', () => ({ mesh: { relayBytesPerSecond: 1_048_576 } }))
    const target = await net.recorderOn('a', 'c')
    net.cut('ac')
    await net.cluster.advance(1_000)
    target.tell('add', new Uint8Array(5_000_000))
    for (let step = 0; step < 30; step++) {
      await net.cluster.advance(100)
      expect(net.cluster.node('c').cluster.mayAct).toBe(true)
    }
    expect(net.mesh('b').relayed.bytes).toBeLessThan(4_300_000)
    expect(await net.cluster.through(target.ask('all'))).toEqual([5_000_000])
    expect(net.mesh('b').relayed.throttledBytes).toBeGreaterThan(3_000_000)
  })

  test('stays bypassed when the relay dies', async () => {
    await using net = await Net.open('abcde')
    net.cut('de')
    await net.cluster.advance(1_000)
    const relay = net.via('d', 'e')!
    net.cluster.kill(relay)
    await net.cluster.advance(500)
    expect(['a', 'b', 'c'].filter((name) => name !== relay)).toContain(net.via('d', 'e'))
  })

  test('does not stop a node from rejoining through several relays', async () => {
    await using net = await Net.open('abcde')
    net.cluster.kill('e')
    net.cut('ae be ce ad bd ac')
    await net.cluster.advance(4_000)
    const e = await net.cluster.start('e')
    await net.cluster.advance(12_000)
    expect([e.cluster.mayAct, e.cluster.facts.memberCount, net.via('e', 'a')]).toEqual([true, 5, 'dcb'])
  })

  test('that keeps failing is used less and less', async () => {
    await using net = await Net.open('abc')
    for (let round = 0; round < 10; round++) {
      const heal = net.cut('bc', 'reset')
      await net.cluster.advance(1_000)
      heal()
      await net.cluster.advance(9_000)
    }
    expect([net.via('b', 'c'), net.mesh('b').routes.get('c')?.switches]).toEqual(['a', 5])
  })
})

describe('a degraded link', () => {
  test.each([{ latencyMs: 80 }, { loss: 0.2 }])(
    'with %o is left once and used again after repair',
    async (fault) => {
      await using net = await Net.open('abc')
      Object.assign(net.link('b', 'c'), fault)
      await net.cluster.advance(45_000)
      const route = net.mesh('b').routes.get('c')!
      expect([net.via('b', 'c'), route.switches]).toEqual(['a', 1])
      if (fault.loss === undefined) expect(route.direct?.rttMs).toBeCloseTo(160, 0)
      else expect(route.direct?.loss).toBeGreaterThan(0.1)
      Object.assign(net.link('b', 'c'), { latencyMs: 1, loss: 0 })
      await net.cluster.until(() => net.via('b', 'c') === '', 15_000)
    },
  )

  test('stays in use if the other paths are only a little better', async () => {
    await using net = await Net.open('abc')
    net.link('b', 'c').latencyMs = 25
    await net.cluster.advance(20_000)
    expect(net.mesh('b').routes.get('c')?.switches).toBe(0)
  })
})

test('a paused node is not rerouted, and is still removed', async () => {
  await using net = await Net.open('abc')
  net.cluster.freeze('c')
  await net.cluster.advance(900)
  net.cluster.thaw('c')
  await net.cluster.advance(2_000)
  expect([...'abc'].map((name) => net.mesh(name).relayed.bytes)).toEqual([0, 0, 0])
  net.cluster.freeze('c')
  await net.cluster.until(() => net.cluster.node('a').cluster.facts.memberCount === 2, 4_700)
  net.cluster.kill('c')
})

test.each<[string, ClusterNodeOptions]>([
  ['is local', { kind: 'local' }],
  ['does not relay', { mesh: { isRelay: false } }],
  ['has routing turned off', { mesh: { isRouting: false } }],
])('a node that %s carries nothing for others, even when it is named', async (_, options) => {
  await using net = await Net.open('abc', (name) => (name === 'b' ? options : {}))
  await expect(net.cluster.through(net.mesh('a').reroute('c', ['b'], 1_000))).rejects.toMatchObject({
    code: 'route-unavailable',
  })
  expect(net.cluster.node('b').cluster.peerNetwork.peers.refused.get('relay-forbidden')).toBe(1)
  const heal = net.cut('ac')
  await net.cluster.advance(1_500)
  expect([net.via('a', 'c'), net.mesh('b').relayed.bytes]).toEqual([undefined, 0])
  heal()
})

test('a proxy relays for a local node', async () => {
  const kinds = { b: 'proxy', c: 'local' } as const
  await using net = await Net.open('abc', (name) =>
    name === 'b' || name === 'c' ? { kind: kinds[name] } : {},
  )
  net.cut('ac')
  await net.cluster.advance(1_000)
  expect(net.mesh('a').routes.get('c')?.current?.stream).toMatchObject({ via: ['b'], kind: 'local' })
})

describe('nodes behind NAT', () => {
  /** `b` and `c` have circuits through the proxies `x` and `y`. Dials to their own addresses time out. */
  async function openBehindNat(mesh: ClusterNodeOptions['mesh'] = {}) {
    const dropped = ['nat/']
    const isDropped = (address: string): boolean => dropped.some((part) => address.includes(part))
    delayDials((_, { addresses }) => (addresses.some(isDropped) ? 10_000 : 0))
    const net = await Net.open('abc', (name) => {
      const addresses = [`nat/${name}`, `${name}/x/p2p-circuit`, `${name}/y/p2p-circuit`]
      return name === 'a' ? {} : { kind: 'local', addresses, mesh }
    })
    const way = (): string | undefined =>
      net.via('b', 'c') === undefined ? undefined : net.mesh('b').routes.get('c')?.current?.stream.way
    return { net, dropped, way }
  }

  test('take a detour whose last hop is a circuit, and return to their own circuit', async () => {
    const opened = await openBehindNat()
    await using net = opened.net
    const { members } = net
    expect(opened.way()).toBe('relayed')
    const heal = net.cut('bc')
    await net.cluster.advance(2_500)
    expect(net.via('b', 'c')).toBe('a')
    heal()
    await net.cluster.until(() => opened.way() === 'relayed', 15_000)
    expect(net.members).toEqual(members)
  })

  test.each([true, false])(
    'change to the other proxy while an upgrade dial is pending (routing: %s)',
    async (isRouting) => {
      const opened = await openBehindNat({ isRouting })
      await using net = opened.net
      await net.cluster.advance(1_000)
      opened.dropped.push('/x/')
      net.cluster.network.break('b', 'c')
      await net.cluster.advance(1_500)
      expect(opened.way()).toBe('relayed')
    },
  )

  test('are not offered as a destination by their only proxy', async () => {
    const local = { kind: 'local', addresses: ['c/b/p2p-circuit'] } as const
    await using net = await Net.open(
      'abc',
      (name) => ({ b: { kind: 'proxy' } as const, c: local })[name] ?? {},
    )
    await expect(net.cluster.through(net.mesh('a').reroute('c', undefined, 1_000))).rejects.toThrow(
      'no neighbour offers another path',
    )
  })
})

test('both ends keep a manual route until it expires', async () => {
  await using net = await Net.open('abc')
  await net.cluster.through(net.mesh('c').reroute('b', undefined, 20_000))
  await net.cluster.advance(19_000)
  expect([net.via('b', 'c'), net.mesh('b').routes.get('c')?.switches]).toEqual(['a', 1])
  await net.cluster.until(() => net.via('b', 'c') === '', 6_000)
})

test('compression starts on a slow link and shortens a transfer', async () => {
  const transferMs = async (compressAboveMs: number): Promise<number> => {
    await using net = await Net.open('ab', () => ({ mesh: { compressAboveMs } }))
    const target = await net.recorderOn('a', 'b')
    Object.assign(net.link('a', 'b'), { latencyMs: 15, bytesPerMs: 500 })
    await net.cluster.advance(12_000)
    const startMs = net.cluster.clock.now()
    const text = 'order 1234 shipped; '.repeat(500)
    for (let count = 0; count < 20; count++) target.tell('add', text)
    expect(await net.cluster.through(target.ask('all'))).toEqual(
      Array.from({ length: 20 }, () => text.length),
    )
    return net.cluster.clock.now() - startMs
  }
  expect(await transferMs(20)).toBeLessThan((await transferMs(100)) / 4)
})
