// Tests relayed connections, relay failover and upgrades to direct connections.
import { expect, test } from 'vitest'
import { inNamespaces } from './in-namespaces.ts'
import { machineMs } from '../../../scenarios/chaos/members/machine-clock.ts'
import { lostBetween } from './delivery-checks.ts'
import type { MemberProcess } from '../../../scenarios/chaos/members/member-process.ts'

const settleMs = 20_000
/** The mesh would otherwise carry these connections for a while instead of the circuits under test. */
const mesh = { isRouting: false }

test('a relay crash loses and duplicates no messages between nodes behind NATs', async (context) => {
  await inNamespaces(context, 5, async (cluster, net) => {
    const { waiter: ear } = cluster
    await net.closeInbound(4)
    await net.closeInbound(5)
    await cluster.start('first', 1)
    const relays = [await cluster.start('relay-2', 2, { kind: 'proxy' })]
    relays.push(await cluster.start('relay-3', 3, { kind: 'proxy' }))
    const local = { kind: 'local', mesh, relays: relays.map((relay) => cluster.addressOf(relay)) } as const
    const a = await cluster.start('a', 4, local)
    const b = await cluster.start('b', 5, local)
    await cluster.populate(1, ['a', 'b'])
    const before = await cluster.converge(machineMs(), settleMs)
    expect(before.lacks).toEqual([])
    expect(await ear.until(() => isRelayed(a, b), settleMs)).toBe(true)

    const used = a.relayTo(b, relays) ?? b.relayTo(a, relays)
    await cluster.remove(used?.name ?? '')
    const killedMs = machineMs()
    const after = await cluster.converge(killedMs, settleMs)
    expect(after.lacks).toEqual([])
    expect(await ear.until(() => isRelayed(a, b), settleMs)).toBe(true)
    const next = relays.filter((relay) => relay !== used)
    expect([a.relayTo(b, next), b.relayTo(a, next)].some((relay) => relay !== undefined)).toBe(true)
    await ear.sleep(500)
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
    const a = await cluster.start('a', 3, { kind: 'local', mesh, relays: [cluster.addressOf(relay)] })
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
