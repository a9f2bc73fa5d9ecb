// Authority rotation: both roots are trusted during the overlap, so no node is locked out.
import { expect, test } from 'vitest'
import {
  Authority,
  authorityLifeMsDefault,
  leafLifeMsDefault,
} from '../../../../node/cluster/trust/authority.ts'
import { rotateAuthority } from '../../../../node/cluster/trust/trust-commands.ts'
import { verifyLeaf } from '../../../../transports/libp2p/identity/verify-peer.ts'
import { askOf, binding, TrustFixture } from './trust-fixture.ts'
import { replaceAuthority } from '../../../../node/cluster/trust/replace-keys.ts'
import type { Trust } from '../../../../node/cluster/trust/trust.ts'

const code = (name: string): unknown => expect.objectContaining({ code: name })

async function pair(): Promise<{ room: TrustFixture; founder: Trust; node: Trust }> {
  const fixture = new TrustFixture()
  await fixture.found('/a')
  const founder = await fixture.open('/a')
  await fixture.join('/b', await fixture.token('/a'), founder)
  return { room: fixture, founder, node: await fixture.open('/b') }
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
  const { room: fixture, founder, node } = await pair()
  const { clock } = fixture
  const first = founder.authority?.fingerprint
  expect((await founder.rotate()).stage).toBe('published')
  expect(founder.credentials.roots).toHaveLength(2)
  expect(know(founder, node, clock.wall())).toBe(true)
  // Distribute the roots as the council would.
  await node.acceptRoots(founder.authority!.endorsed)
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
  await founder.renewLocally()
  expect(know(founder, node, clock.wall())).toBe(true)
})

test('a node that learns the second root too late needs a new token', async () => {
  const { room: fixture, founder, node } = await pair()
  await founder.rotate()
  await founder.rotate()
  await expect(node.renew(askOf(founder), binding)).rejects.toThrow(code('certificate-invalid'))
  const late = await fixture.token('/a')
  expect(await fixture.join('/c', late, founder)).toBeDefined()
})

test('accepts new roots only when a trusted authority endorses them, in every stage', async () => {
  const { room: fixture, founder, node } = await pair()
  const told = [founder.authority!.endorsed]
  const strange = Authority.make(node.cluster, fixture.clock.wall())
  for (const endorsed of [
    strange.endorsed,
    { ...strange.endorsed, roots: [...node.credentials.roots, ...strange.roots] },
  ])
    await expect(node.acceptRoots(endorsed)).rejects.toThrow(code('authority-foreign'))
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
  // This node missed the first stage and trusts only the former authority.
  await founder.rotate()
  told.push(founder.authority!.endorsed)
  await founder.rotate()
  told.push(founder.authority!.endorsed)
  await node.acceptRoots(founder.authority!.endorsed)
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
  await fixture.clock.advance(leafLifeMsDefault)
  await founder.rotate()
  await node.acceptRoots(founder.authority!.endorsed)
  expect(node.credentials.roots).toEqual(founder.authority!.roots)
  // Replaying old lists cannot restore the retired authority.
  for (const old of told) await expect(node.acceptRoots(old)).rejects.toThrow(code('authority-foreign'))
})

test('a token from before the switch names the former authority', async () => {
  const { room: fixture, founder } = await pair()
  const early = await fixture.token('/a')
  await founder.rotate()
  expect(await fixture.join('/c', early, founder)).toBeDefined()
  const middle = await fixture.token('/a')
  await founder.rotate()
  await expect(fixture.join('/d', middle, founder)).rejects.toThrow(code('certificate-invalid'))
})

test('each stage survives a restart, and an offline rotation continues from it', async () => {
  const { room: fixture, founder } = await pair()
  await expect(rotateAuthority('/a', fixture.options)).rejects.toThrow(code('folder-locked'))
  await founder.rotate()
  await founder.close()
  expect(await rotateAuthority('/a', fixture.options)).toBe('switched')
  await using again = await fixture.open('/a')
  expect(again.authority?.stage).toBe('switched')
  expect(know(again, again, fixture.clock.wall())).toBe(true)
})

test('a founder that was offline at the end of a rotation still starts', async () => {
  const { room: fixture, founder } = await pair()
  await founder.rotate()
  await founder.rotate()
  await fixture.clock.advance(leafLifeMsDefault)
  await founder.rotate()
  await founder.close()
  await using again = await fixture.open('/a')
  expect(know(again, again, fixture.clock.wall())).toBe(true)
})

test(
  'a crash in a rotation leaves the founding node in the stage before or after',
  { timeout: 30_000 },
  async () => {
    const { room: fixture, founder } = await pair()
    await founder.rotate()
    const worlds: TrustFixture[] = []
    fixture.disk.hook = () =>
      void worlds.push(...[...fixture.disk.crashStates({ samples: 4 })].map((disk) => fixture.after(disk)))
    await founder.rotate()
    fixture.disk.hook = undefined
    const stages = new Set<string | undefined>()
    for (const world of worlds) {
      await using trust = await world.open('/a')
      stages.add(trust.authority?.stage)
      expect(know(trust, trust, fixture.clock.wall())).toBe(true)
    }
    expect([...stages].toSorted()).toEqual(['published', 'switched'])
  },
)

test.each([1_000, 30 * leafLifeMsDefault])(
  'an authority that expired %i ms ago is refused, and can be replaced',
  async (ms) => {
    const { room: fixture, founder, node } = await pair()
    await fixture.clock.advance(authorityLifeMsDefault - 60_000)
    await founder.renewLocally()
    await node.renew(askOf(founder), binding)
    await fixture.clock.advance(60_000 + ms)
    expect(() => know(founder, node, fixture.clock.wall())).toThrow(code('certificate-expired'))
    await Promise.all([founder.close(), node.close()])
    await expect(fixture.open('/a')).rejects.toMatchObject({ hint: expect.stringContaining('--leaked') })

    await replaceAuthority('/a', fixture.options)
    const renewed = await fixture.open('/a')
    await fixture.join('/b', await fixture.token('/a'), renewed)
    const joined = await fixture.open('/b')
    expect(know(renewed, joined, fixture.clock.wall())).toBe(true)
    expect([renewed, joined].map(({ identity }) => identity.peer)).toEqual([
      founder.identity.peer,
      node.identity.peer,
    ])
  },
)
