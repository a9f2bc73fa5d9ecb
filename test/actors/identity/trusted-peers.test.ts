// Only trusted nodes can call the methods through which the cluster key is shared.
import { expect, test } from 'vitest'
import { PeerRpcHandler } from '../../../node/cluster/peer-calls/peer-rpc-handler.ts'
import { PeerCalls } from '../../../node/cluster/peer-calls/peer-calls.ts'
import { appCall } from '../../../node/cluster/authorization/trusted-peers.ts'

function callFrom(kind) {
  const calls = new PeerCalls({})
  calls.serve(appCall, () => 'answer')
  const handler = new PeerRpcHandler({ member: () => kind && { kind }, calls, refused() {} })
  return handler.call({ thread: -2 }, 'app', { method: 'identity.key' })
}

test.each(['initial', 'trusted'])('answers a node of the kind %s', (kind) => {
  expect(callFrom(kind)).toBe('answer')
})

test.each(['local', 'proxy', undefined])('refuses a node of the kind %s', (kind) => {
  expect(() => callFrom(kind)).toThrow(expect.objectContaining({ code: 'call-forbidden' }))
})
