// A voted message policy in a simulated cluster with an untrusted node.
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { codeOf } from './support.ts'

test('denies every form of a forbidden message until a vote allows it', { timeout: 180_000 }, async () => {
  await using cluster = new TestCluster()
  const rules = [{ effect: 'allow', kind: 'local', path: 'account/*', message: ['balance', 'statement'] }]
  const options = {
    load: [fileURLToPath(new URL('bank-app.ts', import.meta.url))],
    config: { governance: { messagePolicy: { default: 'deny', rules } } },
  }
  const [, { node: trusted }] = await cluster.startAll(['n1', 'n2'], options)
  const edge = await cluster.start('edge', { ...options, kind: 'local' })
  const account = edge.node.lookup('account/n1')
  const outcome = (work) => cluster.through(codeOf(work))

  const metadata = { user: 'ada' }
  for (const how of [{}, { metadata }, { idempotencyKey: 'k' }, { metadata, idempotencyKey: 'k' }])
    expect(await outcome(account.ask('withdraw', undefined, how))).toBe('message-denied')
  expect(await outcome(account.offer('withdraw'))).toBe('message-denied')
  expect(await outcome(trusted.lookup('account/edge').ask('balance'))).toBe('message-denied')
  account.tell('withdraw')
  void codeOf(Promise.resolve(account.stop()))
  void codeOf(Promise.resolve(account.kill()))
  await cluster.advance(500)
  expect(await cluster.through(account.ask('balance', undefined, { metadata }))).toBe(100)
  expect(
    await cluster.through(Array.fromAsync(account.stream('statement', undefined, { window: 1 }))),
  ).toEqual([1, 2, 3])

  const identity = `spiffe://test/local/${cluster.peerOf('edge')}`
  const data = { default: 'deny', rules: [{ effect: 'allow', identity }] }
  const { id } = await cluster.through(
    trusted.apps.call('proposal create', { title: 'Allow edge', kind: 'message-policy.set', payload: data }),
  )
  await cluster.through(trusted.apps.call('proposal vote', { id, choice: 'yes' }))
  await expect.poll(() => outcome(account.ask('withdraw')), { timeout: 60_000 }).toBe('accepted')
  expect(await outcome(trusted.lookup('account/n1').ask('withdraw'))).toBe('message-denied')
})
