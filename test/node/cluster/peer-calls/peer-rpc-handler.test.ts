// Tests validation and authorization of peer RPCs.
import { expect, test } from 'vitest'
import { PeerRpcHandler } from '../../../../node/cluster/peer-calls/peer-rpc-handler.ts'
import { PeerCalls } from '../../../../node/cluster/peer-calls/peer-calls.ts'
import type { NodeDirectory } from '../../../../node/hosting/directory/node-directory.ts'
import type { Link } from '../../../../transports/link/link.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'

const link = { thread: -3 } as unknown as Link

function harnessOf(kind: Member['kind']): { desk: PeerRpcHandler; refused: string[]; spawned: unknown[] } {
  const refused: string[] = []
  const spawned: unknown[] = []
  const desk = new PeerRpcHandler({
    directory: {} as NodeDirectory,
    member: () => ({ number: 3, kind }) as Member,
    mayTell: () => false,
    spawn: (request) => {
      spawned.push(request)
      return Promise.resolve('path')
    },
    calls: new PeerCalls({}),
    goesAnywhere: (definition) => definition === 'avatar',
    verb: () => Promise.resolve('null'),
    refused: (node, verb) => refused.push(`${node} ${verb}`),
  })
  return { desk, refused, spawned }
}

const request = { definition: 'soul', version: 1, name: 'x', args: [], options: {}, onLoss: 'rehome' }

test.each([
  null,
  7,
  'soul',
  {},
  { ...request, definition: 1 },
  { ...request, version: '1' },
  { ...request, name: 5 },
  { ...request, args: {} },
  { ...request, options: null },
  { ...request, onLoss: 'explode' },
])('a spawn with %j is "call-invalid", and counted', (input) => {
  const { desk, refused, spawned } = harnessOf('trusted')
  expect(() => desk.call(link, 'spawn', input)).toThrow(
    expect.objectContaining({ code: 'call-invalid' }) as Error,
  )
  expect([refused, spawned]).toEqual([['-3 spawn'], []])
})

test('runs a valid spawn request', async () => {
  const { desk, spawned } = harnessOf('trusted')
  expect(await desk.call(link, 'spawn', request)).toBe('path')
  expect(spawned).toEqual([{ ...request, isSingleton: false }])
})

test.each(['local', 'proxy'] as const)('a %s node may spawn only unrestricted definitions', async (kind) => {
  const { desk, refused, spawned } = harnessOf(kind)
  expect(() => desk.call(link, 'spawn', request)).toThrow(
    expect.objectContaining({ code: 'call-forbidden' }) as Error,
  )
  expect([refused, spawned]).toEqual([['-3 spawn'], []])
  expect(await desk.call(link, 'spawn', { ...request, definition: 'avatar' })).toBe('path')
})

test('rejects an admin command from a local node with "call-forbidden"', () => {
  const { desk, refused } = harnessOf('local')
  const order = { act: 'run', id: 1, name: 'ls' }
  expect(() => desk.call(link, 'verb', order)).toThrow(
    expect.objectContaining({ code: 'call-forbidden' }) as Error,
  )
  expect(refused).toEqual(['-3 verb'])
})

test.each([
  ['dance', null],
  ['observe', 'x'],
  ['unobserve', {}],
  ['ended', { path: 1, exit: { cause: 'stopped' }, id: 1 }],
  ['ended', { path: 'x', exit: { cause: 'bored' }, id: 1 }],
  ['ended', { path: 'x', exit: { cause: 'stopped' } }],
  ['tell-end', { watcher: 'y', path: 'x', exit: { cause: 'stopped' } }],
])('ignores and counts control message "%s" with %j', (verb, input) => {
  const { desk, refused } = harnessOf('trusted')
  desk.control(link, verb, input)
  expect(refused).toEqual([`-3 ${verb}`])
})
