// Tests how a declared call reaches its handler.
import { expect, test, vi } from 'vitest'
import { definePeerCall } from '../../../../node/cluster/peer-calls/peer-call.ts'
import { PeerCalls } from '../../../../node/cluster/peer-calls/peer-calls.ts'

const double = definePeerCall('double', { callers: 'trusted' })

function open() {
  const endpoint = { call: vi.fn<() => Promise<string>>(async () => 'remote') }
  return { endpoint, calls: new PeerCalls({ endpoint, member: () => 2 }) }
}

test('a call to another member goes on the wire under its name', async () => {
  const { endpoint, calls } = open()
  calls.serve(double, (n) => n * 2)
  expect(await calls.ask(3, double, 4)).toBe('remote')
  expect(endpoint.call).toHaveBeenCalledWith(-3, 'double', 4)
})

test('a call to the own member ends as a remote one does, without the wire', async () => {
  const { endpoint, calls } = open()
  calls.serve(double, (n, caller) => [n * 2, caller])
  expect(await calls.ask(2, double, 4)).toEqual([8, 2])
  calls.serve(double, () => undefined)
  expect(await calls.ask(2, double, 4)).toBeNull()
  calls.serve(double, () => {
    throw new Error('refused')
  })
  await expect(calls.ask(2, double, 4)).rejects.toThrow('refused')
  expect(endpoint.call).not.toHaveBeenCalled()
})
