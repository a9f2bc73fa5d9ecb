// Internal messages are refused from operators, HTTP clients and untrusted nodes.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { relay, safe } from './safe.ts'

const load = [new URL('safe.ts', import.meta.url).pathname]
const forbidden = { code: 'message-forbidden' }

test.each(['local', 'proxy'] as const)('refuses a %s node and accepts a trusted one', async (kind) => {
  await using cluster = new TestCluster()
  const home = await cluster.start('home', { load })
  const others = [await cluster.start('peer', { load }), await cluster.start('guest', { load, kind })]
  await cluster.until(() => [home, ...others].every((one) => one.cluster.facts.memberCount === 3))
  await cluster.through(home.node.spawn(safe, { name: 'safe', place: { node: 'home' } }))
  await cluster.through(home.node.spawn(relay, { name: 'relay', place: { node: 'home' } }))
  await cluster.until(() => others.every(({ node }) => node.find('relay') !== undefined))
  const [trusted, untrusted] = others.map(({ node }) => node.lookup(safe, 'safe'))
  const guestRelay = others[1].node.lookup(relay, 'relay')
  untrusted.tell('put', 'told')
  await cluster.through(untrusted.offer('put', 'offered'))
  for (const options of [undefined, { metadata: { a: 'b' } }, { signal: new AbortController().signal }])
    await expect(cluster.through(untrusted.ask('put', 'asked', options))).rejects.toMatchObject(forbidden)
  await expect(cluster.through(guestRelay.ask('pass', 'forwarded'))).rejects.toMatchObject(forbidden)
  await cluster.through(guestRelay.ask('deposit'))
  await cluster.through(trusted.ask('put', 'trusted'))
  expect(await cluster.through(untrusted.ask('list'))).toEqual(['checked', 'trusted'])
})

test('refuses operators and HTTP clients', async () => {
  await using service = await serveInProcess({ load })
  const ref = await service.node.spawn(safe, 'safe')
  for (const command of ['ask', 'tell']) {
    const input = { actor: 'safe', message: 'put', payload: 1 }
    await expect(service.node.apps.call(command, input)).rejects.toMatchObject(forbidden)
  }
  const remote = service.client().actor('safe')
  await expect(remote.ask('put', 1)).rejects.toMatchObject(forbidden)
  await ref.ask('put', 'own')
  expect(await remote.ask('list')).toEqual(['own'])
})

test('refuses a definition that lists an unknown message', () => {
  expect(() => defineActor('typo', { internal: ['putt'], on: { put() {} } })).toThrow(/"putt"/)
})
