// Tests relayed connections, relay failover and upgrades to direct connections, with the mesh on as by default.
import { expect, test } from 'vitest'
import { inNamespaces } from './in-namespaces.ts'
import { machineMs } from '../../../scenarios/chaos/members/machine-clock.ts'
import { lostBetween } from './delivery-checks.ts'
import type { MemberProcess } from '../../../scenarios/chaos/members/member-process.ts'

/** After a failure, a connection may take a detour for several seconds before it returns to a circuit. */
const settleMs = 60_000

test('nodes behind NATs lose no messages when one proxy crashes and the other is cut off', async (context) => {
  await inNamespaces(context, 5, async (cluster, net) => {
    const { waiter: ear } = cluster
    await net.closeInbound(4)
    await net.closeInbound(5)
    await cluster.start('first', 1)
    const relays = [await cluster.start('relay-2', 2, { kind: 'proxy' })]
    relays.push(await cluster.start('relay-3', 3, { kind: 'proxy' }))
    const startLocal = (name: string, host: number): Promise<MemberProcess> =>
      cluster.start(name, host, {
        kind: 'local',
        // Dials to this address time out.
        listen: [`/ip4/${net.address(host)}/tcp/${net.port()}`],
        relays: relays.map((relay) => cluster.addressOf(relay)),
      })
    const a = await startLocal('a', 4)
    const b = await startLocal('b', 5)
    const awaitProxy = async (among: readonly MemberProcess[]): Promise<MemberProcess> => {
      let found: MemberProcess | undefined
      const isFound = (): boolean => {
        found ??= isRelayed(a, b) ? (a.relayTo(b, among) ?? b.relayTo(a, among)) : undefined
        return found !== undefined
      }
      expect(await ear.until(isFound, settleMs)).toBe(true)
      return found!
    }
    await cluster.populate(1, ['a', 'b'])
    const before = await cluster.converge(machineMs(), settleMs)
    expect(before.lacks).toEqual([])

    const used = await awaitProxy(relays)
    await cluster.remove(used.name)
    const killedMs = machineMs()
    const after = await cluster.converge(killedMs, settleMs)
    expect(after.lacks).toEqual([])
    const next = await awaitProxy(relays.filter((relay) => relay !== used))

    // The only path left is a detour through `first`, whose hop to `b` is a circuit.
    await net.cut(a.host, next.host)
    expect((await cluster.converge(machineMs(), settleMs)).lacks).toEqual([])
    expect(await ear.until(() => a.connectionTypeTo(b) === 'routed', settleMs)).toBe(true)
    await cluster.stopWorkload()
    const isWhole = await ear.until(() => lostBetween(cluster, ['a', 'b']).length === 0, settleMs)
    expect([isWhole, lostBetween(cluster, ['a', 'b'])]).toEqual([true, []])
  })
})

test('upgrades a relayed connection once a direct one is possible', async (context) => {
  await inNamespaces(context, 3, async (cluster, net) => {
    const { waiter: ear } = cluster
    await net.closeInbound(3)
    const first = await cluster.start('first', 1)
    const relay = await cluster.start('relay', 2, { kind: 'proxy' })
    const a = await cluster.start('a', 3, { kind: 'local', relays: [cluster.addressOf(relay)] })
    await cluster.populate(1, ['a', 'first'])
    expect((await cluster.converge(machineMs(), settleMs)).lacks).toEqual([])
    expect([a.connectionTypeTo(first), first.connectionTypeTo(a)]).toEqual(['direct', 'direct'])

    await net.cut(1, 3)
    await net.reset(1)
    await net.reset(3)
    expect(await ear.until(() => first.connectionTypeTo(a) === 'relayed', settleMs)).toBe(true)
    expect((await cluster.converge(machineMs(), settleMs)).lacks).toEqual([])
    await net.heal()
    await net.closeInbound(3)
    expect(await ear.until(() => first.connectionTypeTo(a) === 'direct', settleMs)).toBe(true)
    await cluster.stopWorkload()
    const isWhole = await ear.until(() => lostBetween(cluster, ['a', 'first']).length === 0, settleMs)
    expect([isWhole, lostBetween(cluster, ['a', 'first'])]).toEqual([true, []])
  })
})

function isRelayed(one: MemberProcess, other: MemberProcess): boolean {
  return one.connectionTypeTo(other) === 'relayed' && other.connectionTypeTo(one) === 'relayed'
}
