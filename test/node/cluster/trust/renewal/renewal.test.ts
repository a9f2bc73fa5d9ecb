// Certificate renewal and its scheduling.
import { expect, test } from 'vitest'
import { leafLifeMsDefault, earlierMsDefault } from '../../../../../node/cluster/trust/authority.ts'
import { IdentityKey } from '../../../../../transports/libp2p/identity/identity-key.ts'
import { PrivateKey } from '../../../../../transports/libp2p/identity/keys.ts'
import { readCertificate } from '../../../../../transports/libp2p/identity/certificate-reader.ts'
import {
  Renewal,
  renewalDueMs,
  expiredRetryMsMax,
  renewalRetryMsBounds,
} from '../../../../../node/cluster/trust/renewal/renewal.ts'
import { requestRenewal } from '../../../../../node/cluster/trust/join/request-join.ts'
import { revoke } from '../../../../../node/cluster/trust/trust-commands.ts'
import {
  addRevocation,
  readRevocations,
  revocationsMax,
} from '../../../../../node/cluster/trust/revocations.ts'
import { writeJoinRequest } from '../../../../../node/cluster/trust/join/join-request.ts'
import { readJoinResponse } from '../../../../../node/cluster/trust/join/join-response.ts'
import { ManualClock } from '../../../../../scenarios/testing/manual-clock.ts'
import { askOf, binding, TrustFixture } from '../trust-fixture.ts'
import type { Fault } from '../../../../../runtime/faults/fault.ts'
import type { Trust } from '../../../../../node/cluster/trust/trust.ts'

const code = (name: string): unknown => expect.objectContaining({ code: name })
const refused = (name: string): unknown =>
  expect.objectContaining({ code: 'join-refused', details: { code: name } })
const none = new Uint8Array(0)

async function pair(): Promise<{ room: TrustFixture; founder: Trust; node: Trust }> {
  const fixture = new TrustFixture()
  await fixture.found('/a')
  const founder = await fixture.open('/a')
  await fixture.join('/b', await fixture.token('/a'), founder)
  return { room: fixture, founder, node: await fixture.open('/b') }
}

test('a node renews with a new key, notifies watchers and persists the result', async () => {
  const { room: fixture, founder, node } = await pair()
  const former = node.credentials.current
  let changes = 0
  const stop = node.credentials.watch(() => changes++)
  await fixture.clock.advance(60_000)
  await node.renew(askOf(founder, { peer: node.identity.peer, binding: none }), none)
  expect(changes).toBe(1)
  const { current } = node.credentials
  expect(current.key).not.toBe(former.key)
  expect(current.endsMs).toBe(former.endsMs + 60_000)
  stop()
  await node.close()
  await using again = await fixture.open('/b')
  expect(again.credentials.current).toEqual(current)
  expect(changes).toBe(1)
})

test('the founding node renews by itself', async () => {
  const { room: fixture, founder } = await pair()
  await fixture.clock.advance(60_000)
  await founder.renewLocally()
  expect(founder.credentials.current.endsMs).toBe(fixture.clock.wall() + leafLifeMsDefault)
  expect(founder.joinServer?.counts.get('renewed')).toBe(1)
})

test('a member cannot renew for another', async () => {
  const { founder, node } = await pair()
  const ask = askOf(founder, { peer: founder.identity.peer, binding: none })
  await expect(node.renew(ask, none)).rejects.toThrow(refused('renewal-foreign'))
})

test('rejects a renewal without the key of the former certificate', async () => {
  const { room: fixture, founder, node } = await pair()
  const thief = IdentityKey.make()
  const stolen = { ...node.credentials.leaf, key: PrivateKey.make('ml-dsa-65') }
  const applicant = { clock: fixture.clock, binding, identity: node.identity }
  const former = { leaf: stolen, cluster: node.cluster, roots: node.credentials.roots }
  await expect(requestRenewal(former, applicant, askOf(founder))).rejects.toThrow(refused('join-unproven'))
  const own = { ...former, leaf: node.credentials.leaf }
  await expect(requestRenewal(own, { ...applicant, identity: thief }, askOf(founder))).rejects.toThrow(
    refused('peer-unexpected'),
  )
})

test('a certificate expired for days or years can be renewed', async () => {
  const { room: fixture, founder, node } = await pair()
  await fixture.clock.advance(leafLifeMsDefault + 2 * leafLifeMsDefault)
  expect(node.credentials.isExpired).toBe(true)
  await node.renew(askOf(founder), binding)
  expect(node.credentials.isExpired).toBe(false)
  await fixture.clock.advance(1_000 * leafLifeMsDefault)
  await node.renew(askOf(founder), binding)
  expect(node.credentials.isExpired).toBe(false)
})

test('a founding node that was off for weeks gives itself a new certificate', async () => {
  const { room: fixture, founder } = await pair()
  await founder.close()
  await fixture.clock.advance(70 * leafLifeMsDefault)
  await using again = await fixture.open('/a')
  expect(again.credentials.isExpired).toBe(false)
})

test('revoked nodes and certificates can neither renew nor connect', async () => {
  const { room: fixture, founder, node } = await pair()
  const { serial } = node.credentials.leaf
  const { peer } = node.identity
  expect(founder.credentials.admits(peer, serial)).toBe(true)
  await revoke('/a', { kind: 'serial', value: serial, reason: 'copied' }, fixture.options)
  expect(founder.credentials.admits(peer, serial)).toBe(true)
  await founder.reload()
  expect(founder.credentials.admits(peer, serial)).toBe(false)
  expect(founder.credentials.admits(peer, 'ab')).toBe(true)
  await expect(node.renew(askOf(founder), binding)).rejects.toThrow(refused('peer-revoked'))
  await founder.revoke({ kind: 'peer', value: peer, atMs: 5, reason: 'gone' })
  expect(founder.credentials.admits(peer, 'ab')).toBe(false)
  expect(await readRevocations(founder.folder)).toEqual([
    { kind: 'peer', value: peer, atMs: 5, reason: 'gone' },
    { kind: 'serial', value: serial, atMs: fixture.clock.wall(), reason: 'copied' },
  ])
  await founder.close()
  await using again = await fixture.open('/a')
  expect(again.credentials.admits(peer, 'ab')).toBe(false)
})

test('rejects invalid and excess revocations', async () => {
  const { founder } = await pair()
  const value = founder.identity.peer
  for (const wrong of [
    { kind: 'peer', value: '../../x', reason: '' },
    { kind: 'serial', value: 'XY', reason: '' },
    { kind: 'serial', value: '', reason: '' },
    { kind: 'peer', value, reason: 'x'.repeat(201) },
  ] as const) {
    await expect(founder.revoke({ ...wrong, atMs: 0 })).rejects.toThrow(code('revocation-invalid'))
  }
  const names = Array.from({ length: revocationsMax }, (_, index) => `serial-${index}`)
  const full = Object.create(founder.folder, { names: { value: async () => names } }) as typeof founder.folder
  await expect(addRevocation(full, { kind: 'peer', value, atMs: 0, reason: '' })).rejects.toThrow(
    code('revocations-full'),
  )
})

test('does not install an expired or foreign leaf', async () => {
  const { room: fixture, founder, node } = await pair()
  const { leaf } = node.credentials
  expect(() => founder.credentials.install(leaf)).toThrow(code('peer-unexpected'))
  await fixture.clock.advance(leafLifeMsDefault)
  expect(() => node.credentials.install(leaf)).toThrow(code('certificate-expired'))
})

test('renewal is due after two thirds of the lifetime', () => {
  const startsMs = 1_000
  expect(renewalDueMs({ startsMs, endsMs: startsMs + 90 })).toBe(startsMs + 60)
})

test('renews each certificate when due', async () => {
  const { room: fixture, founder } = await pair()
  const { clock } = fixture
  const dueInMs = (leafLifeMsDefault * 2) / 3 - earlierMsDefault / 3
  let count = 0
  const renew = async (): Promise<void> => {
    count++
    await founder.renewLocally()
    renewed.resolve()
  }
  let renewed = Promise.withResolvers<void>()
  const renewal = new Renewal({
    clock,
    leaf: () => founder.credentials.leaf,
    renew,
    failed: (fault) => renewed.reject(fault),
  })
  await clock.advance(dueInMs - 1)
  expect(count).toBe(0)
  await clock.advance(1_001)
  await renewed.promise
  renewed = Promise.withResolvers()
  await clock.advance(dueInMs + 1_000)
  await renewed.promise
  expect(count).toBe(2)
  renewal.stop()
  await clock.advance(leafLifeMsDefault)
  expect(count).toBe(2)
  expect(clock.pendingAlarms).toBe(0)
})

test('reports a failed renewal with the remaining validity and retries with backoff', async () => {
  const { room: fixture, node } = await pair()
  const clock = new ManualClock({ wallMs: node.credentials.leaf.endsMs - 10_000 })
  const heard: { readonly fault: Fault; readonly leftMs: number }[] = []
  const renewal = new Renewal({
    clock,
    leaf: () => node.credentials.leaf,
    renew: () => Promise.reject(new Error('no road')),
    failed: (fault, leftMs) => heard.push({ fault, leftMs }),
  })
  await clock.advance(16_000)
  expect(heard.map(({ leftMs }) => leftMs)).toEqual([10_000, 9_000, 7_000, 3_000, -5_000])
  expect(heard[0]?.fault).toMatchObject({
    code: 'renewal-failed',
    message: expect.stringContaining('no road'),
  })
  await clock.advance(20 * renewalRetryMsBounds[1])
  const last = heard.slice(-2).map(({ leftMs }) => leftMs)
  expect((last[0] ?? 0) - (last[1] ?? 0)).toBe(expiredRetryMsMax)
  renewal.stop()
  expect(clock.pendingAlarms).toBe(0)
  expect(fixture.clock.pendingAlarms).toBe(0)
})

test('rejects a request without a credential', async () => {
  const { founder, node } = await pair()
  const leafKey = PrivateKey.make('ml-dsa-65')
  const { identity, cluster } = node
  const right = { kind: 'renewal', former: node.credentials.leaf } as const
  const request = writeJoinRequest({ cluster, identity, leafKey, right }, binding)
  // Field 6 holds the certificate; field 60 is ignored.
  const at = Buffer.from(request).indexOf(Buffer.from(node.credentials.leaf.certificate)) - 3
  expect(request[at]).toBe(6)
  request[at] = 60
  expect(readJoinResponse(await askOf(founder)(request))).toMatchObject({
    kind: 'refused',
    code: 'join-unproven',
  })
  expect(readCertificate(node.credentials.leaf.certificate).isAuthority).toBe(false)
})
