// Authority rotation: both roots are trusted during the overlap, so no node is locked out.
import { expect, test } from 'vitest'
import { Authority, leafLifeMsDefault } from '../../../node/trust/authority.ts'
import { rotateAuthority } from '../../../node/trust/cluster-verbs.ts'
import { verifyLeaf } from '../../../transports/libp2p/identity/verify-peer.ts'
import { askOf, binding, TrustRoom } from './trust-room.ts'
import type { Trust } from '../../../node/trust/trust.ts'

const code = (name: string): unknown => expect.objectContaining({ code: name })

async function pair(): Promise<{ room: TrustRoom; founder: Trust; node: Trust }> {
  const room = new TrustRoom()
  await room.found('/a')
  const founder = await room.open('/a')
  await room.join('/b', await room.token('/a'), founder)
  return { room, founder, node: await room.open('/b') }
}

/** Whether the two nodes currently trust each other. */
function know(one: Trust, other: Trust, nowMs: number): boolean {
  for (const [seen, by] of [[one, other] as const, [other, one] as const]) {
    const { roots, leaf } = { roots: by.credentials.roots, leaf: seen.credentials.leaf }
    const check = { cluster: by.cluster, roots, nowMs, expected: leaf.peer, admits: () => true }
    verifyLeaf(leaf.certificate, check)
  }
  return true
}

test('nodes trust each other in every stage of a rotation', async () => {
  const { room, founder, node } = await pair()
  const { clock } = room
  const first = founder.authority?.fingerprint
  expect((await founder.rotate()).stage).toBe('published')
  expect(founder.credentials.roots).toHaveLength(2)
  expect(know(founder, node, clock.wall())).toBe(true)
  // Distribute the roots as the council would.
  await node.believe(founder.authority!.endorsed)
  expect((await founder.rotate()).stage).toBe('switched')
  expect(founder.authority?.fingerprint).not.toBe(first)
  expect(know(founder, node, clock.wall())).toBe(true)
  await clock.advance(leafLifeMsDefault / 2)
  await node.renew(askOf(founder), binding)
  expect(know(founder, node, clock.wall())).toBe(true)
  await expect(founder.rotate()).rejects.toThrow(code('rotation-early'))
  await clock.advance(leafLifeMsDefault / 2)
  expect((await founder.rotate()).stage).toBe('steady')
  expect(founder.credentials.roots).toHaveLength(1)
  await node.renew(askOf(founder), binding)
  expect(node.credentials.roots).toEqual(founder.credentials.roots)
  await founder.renewAlone()
  expect(know(founder, node, clock.wall())).toBe(true)
})

test('a node that learns the second root too late needs a new token', async () => {
  const { room, founder, node } = await pair()
  await founder.rotate()
  await founder.rotate()
  await expect(node.renew(askOf(founder), binding)).rejects.toThrow(code('certificate-invalid'))
  const late = await room.token('/a')
  expect(await room.join('/c', late, founder)).toBeDefined()
})

test('accepts new roots only when a trusted authority endorses them, in every stage', async () => {
  const { room, founder, node } = await pair()
  const told = [founder.authority!.endorsed]
  const strange = Authority.make(node.cluster, room.clock.wall())
  for (const endorsed of [
    strange.endorsed,
    { ...strange.endorsed, roots: [...node.credentials.roots, ...strange.roots] },
  ])
    await expect(node.believe(endorsed)).rejects.toThrow(code('authority-foreign'))
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
  // This node missed the first stage and trusts only the former authority.
  await founder.rotate()
  told.push(founder.authority!.endorsed)
  await founder.rotate()
  told.push(founder.authority!.endorsed)
  await node.believe(founder.authority!.endorsed)
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
  await room.clock.advance(leafLifeMsDefault)
  await founder.rotate()
  await node.believe(founder.authority!.endorsed)
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
  // Replaying old lists cannot restore the retired authority.
  for (const old of told) await expect(node.believe(old)).rejects.toThrow(code('authority-foreign'))
})

test('a token from before the switch names the former authority', async () => {
  const { room, founder } = await pair()
  const early = await room.token('/a')
  await founder.rotate()
  expect(await room.join('/c', early, founder)).toBeDefined()
  const middle = await room.token('/a')
  await founder.rotate()
  await expect(room.join('/d', middle, founder)).rejects.toThrow(code('certificate-invalid'))
})

test('each stage survives a restart, and an offline rotation continues from it', async () => {
  const { room, founder } = await pair()
  await expect(rotateAuthority('/a', room.options)).rejects.toThrow(code('folder-locked'))
  await founder.rotate()
  await founder.close()
  expect(await rotateAuthority('/a', room.options)).toBe('switched')
  await using again = await room.open('/a')
  expect(again.authority?.stage).toBe('switched')
  expect(know(again, again, room.clock.wall())).toBe(true)
})

test('a founder that was offline at the end of a rotation still starts', async () => {
  const { room, founder } = await pair()
  await founder.rotate()
  await founder.rotate()
  await room.clock.advance(leafLifeMsDefault)
  await founder.rotate()
  await founder.close()
  await using again = await room.open('/a')
  expect(know(again, again, room.clock.wall())).toBe(true)
})

test(
  'a crash in a rotation leaves the founding node in the stage before or after',
  { timeout: 30_000 },
  async () => {
    const { room, founder } = await pair()
    await founder.rotate()
    const worlds: TrustRoom[] = []
    room.disk.hook = () =>
      void worlds.push(...[...room.disk.crashStates({ samples: 4 })].map((disk) => room.after(disk)))
    await founder.rotate()
    room.disk.hook = undefined
    const stages = new Set<string | undefined>()
    for (const world of worlds) {
      await using trust = await world.open('/a')
      stages.add(trust.authority?.stage)
      expect(know(trust, trust, room.clock.wall())).toBe(true)
    }
    expect([...stages].toSorted()).toEqual(['published', 'switched'])
  },
)
