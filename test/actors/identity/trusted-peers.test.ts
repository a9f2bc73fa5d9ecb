// Only trusted nodes can call the methods through which the cluster key is shared.
import { expect, test } from 'vitest'
import { PeerRpcHandler } from '../../../node/cluster/peer-rpc-handler.ts'

function callFrom(kind) {
  const handler = new PeerRpcHandler({ member: () => kind && { kind }, app: () => 'answer', refused() {} })
  return handler.call({ thread: -2 }, 'app', { method: 'identity.key' })
}

test.each(['initial', 'trusted'])('answers a node of the kind %s', (kind) => {
  expect(callFrom(kind)).toBe('answer')
})

test.each(['local', 'proxy', undefined])('refuses a node of the kind %s', (kind) => {
  expect(() => callFrom(kind)).toThrow(expect.objectContaining({ code: 'call-forbidden' }))
})
