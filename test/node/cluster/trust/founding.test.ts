// Founding once, sharing the authority, and joining again with an existing folder.
import { expect, test } from 'vitest'
import { ControlServer } from '../../../../node/control-server.ts'
import { Authority } from '../../../../node/cluster/trust/authority.ts'
import { endFounding, mayFound } from '../../../../node/cluster/trust/founding.ts'
import { voterIdOf } from '../../../../node/cluster/consensus/voter-id.ts'
import { TrustFixture } from './trust-fixture.ts'

async function setUp() {
  const fixture = new TrustFixture()
  await fixture.found('/a')
  const founder = await fixture.open('/a')
  const { peer } = await fixture.join('/b', await fixture.token('/a'), founder)
  return { fixture, founder, peer }
}

test('the first start consumes the permit to found', async () => {
  const { fixture, founder } = await setUp()
  expect(await mayFound(founder.folder, fixture.disk)).toBe(true)
  await endFounding(founder.folder, fixture.disk)
  expect(await mayFound(founder.folder, fixture.disk)).toBe(false)
})

test('keys of version 0.1.0 that have admitted a node do not found again', async () => {
  const { fixture, founder } = await setUp()
  await founder.folder.remove('founding')
  expect(await mayFound(founder.folder, fixture.disk)).toBe(false)
})

test("a node adopts only its own cluster's authority, and keeps its kind through a rotation", async () => {
  const { fixture, founder } = await setUp()
  const node = await fixture.open('/b')
  const foreign = Authority.make(node.cluster, fixture.clock.wall())
  await expect(node.adopt(foreign)).rejects.toMatchObject({ code: 'authority-foreign' })
  for (let step = 0; step < 3; step++) {
    await node.adopt(await founder.rotate())
    await fixture.clock.advance(founder.authority!.lifeMs)
  }
  await node.renewLocally()
  expect([node.kind, node.authority?.revision, node.credentials.roots]).toEqual([
    'trusted',
    3,
    founder.credentials.roots,
  ])
})

test('a node that missed a rotation joins again under its identity', async () => {
  const { fixture, founder, peer } = await setUp()
  await founder.rotate()
  await founder.rotate()
  expect(await fixture.join('/b', await fixture.token('/a'), founder)).toMatchObject({ peer })
  expect((await fixture.open('/b')).credentials.roots).toEqual(founder.credentials.roots)
})

test('only voters get the key, only if it is shared, and only key holders take backups', async () => {
  const { fixture, founder } = await setUp()
  const members = ['voter', 'learner', 'third', 'fourth'].map((peer) => ({ peer, kind: 'trusted' }))
  const councilClient = { council: { voters: [voterIdOf('voter')] }, directory: { watch() {} } }
  const isServed = async (type: string, caller: object, sharesAuthority = true) => {
    const server = new ControlServer({
      clock: fixture.clock,
      trust: founder,
      folders: {},
      sharesAuthority,
    } as never)
    server.joined({ facts: { members: () => members }, councilClient } as never)
    const [status] = await server.handle(caller as never, Buffer.from(`troupe control 1\n{"type":"${type}"}`))
    return status === 1
  }
  expect(await isServed('authority', { peer: 'voter', kind: 'trusted' })).toBe(true)
  expect(await isServed('authority', { peer: 'voter', kind: 'trusted' }, false)).toBe(false)
  expect(await isServed('authority', { peer: 'learner', kind: 'trusted' })).toBe(false)
  expect(await isServed('log-position', { peer: 'laptop', kind: 'local' })).toBe(false)
  expect(await isServed('authority', { peer: '' })).toBe(false)
  expect(await isServed('backup-open', { peer: 'learner', kind: 'trusted' })).toBe(false)
  expect(await isServed('backup-open', { peer: 'operator', kind: 'initial' })).toBe(true)
})
