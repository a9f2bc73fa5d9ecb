// Tests ask chains across runtimes.
import { describe, expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { chainOf, remoteChainMax, RemoteOrigin } from '../../../transports/rpc/remote-origin.ts'
import { Envelope } from '../../../runtime/protocol/envelope.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { RuntimeMesh } from '../routing/runtime-mesh.ts'
import type { ReplySender } from '../../../transports/rpc/remote-origin.ts'
import type { Ref } from 'troupe'

/** Asks through a list of refs; the last one replies. */
const walker = defineActor('walker', {
  on: {
    async walk(_self, road: readonly Ref[]): Promise<unknown> {
      const [next, ...others] = road
      return next === undefined ? 'arrived' : await next.ask('walk', others, { timeoutMs: 1_000 })
    },
    hop(_self, next: Ref) {
      next.tell('walk', [])
    },
  },
})

/** Spawns one actor per listed runtime and starts the chain at the first. */
async function walk(homes: readonly number[], steps: string): Promise<unknown> {
  const mesh = new RuntimeMesh(Math.max(...homes) + 1)
  const names = [...'abcdefg'].slice(0, homes.length)
  for (const [index, name] of names.entries()) {
    await mesh.spawn(homes[index]!, name, walker)
  }
  const [first, ...others] = [...steps].map((name) => mesh.ref(0, name))
  const end = first!.ask('walk', others, { timeoutMs: 2_000 }).then(
    () => 'arrived',
    (fault: { code: string }) => fault.code,
  )
  await mesh.settle()
  await mesh.clock.advance(5_000)
  for (const endpoint of mesh.endpoints) expect(endpoint.replies.count).toBe(0)
  return await end
}

describe('detects an ask cycle immediately', () => {
  test.each([
    ['across two runtimes', [1, 2], 'aba'],
    ['across three runtimes', [1, 2, 3], 'abca'],
    ['in the runtime that all asks began in', [0, 1], 'aba'],
    ['in the middle of the chain', [1, 2, 3, 1], 'abcdb'],
    ['when the chain passes the same runtime twice', [1, 2, 1, 2], 'abcda'],
    ['when the chain passes the same runtime twice, and ends in the middle', [1, 2, 1, 2], 'abcdc'],
    ['over steps within one runtime', [1, 1, 2, 2], 'abcda'],
    ['itself', [1], 'aa'],
    ['over steps here, there and here again', [0, 1, 0, 1], 'abcdb'],
  ] as const)('%s', async (_, homes, steps) => {
    expect(await walk(homes, steps)).toBe('ask-cycle')
  })
})

describe('allows chains without a cycle', () => {
  test.each([
    ['across two runtimes', [1, 2], 'ab'],
    ['along a chain that passes the same runtimes again and again', [1, 2, 1, 2, 1, 2, 1], 'abcdefg'],
    ['through the runtime that all began in', [0, 1, 0, 1, 0], 'abcde'],
  ] as const)('%s', async (_, homes, steps) => {
    expect(await walk(homes, steps)).toBe('arrived')
  })
})

test('a tell ends the chain', async () => {
  const mesh = new RuntimeMesh(2)
  await mesh.spawn(1, 'a', walker)
  await mesh.spawn(0, 'b', walker)
  await mesh.ref(0, 'a').ask('hop', mesh.ref(0, 'b'))
  await mesh.settle()
  for (const thread of [0, 1]) expect(mesh.dead(thread)).toEqual([])
})

test('lists the most recent ask first and limits the length', () => {
  const answers: ReplySender = {
    nowMs: () => 0,
    reply: () => undefined,
    refuse: () => undefined,
    causeOf: () => undefined,
  }
  const asked = (chain: readonly number[]): Envelope => {
    const origin = new RemoteOrigin({ thread: 8, id: 9, dueMs: 10, chain }, answers)
    return new Envelope(new RemoteAddress('a'), 'get', undefined, undefined, origin)
  }
  expect(chainOf(undefined)).toEqual([])
  expect(chainOf(asked([1, 2, 3, 4]))).toEqual([8, 9, 1, 2, 3, 4])
  const long = Array.from({ length: remoteChainMax * 2 }, (_, index) => index)
  expect(chainOf(asked(long))).toEqual([8, 9, ...long.slice(0, -2)])
})

test('a remote ask expires by the local clock', () => {
  let nowMs = 0
  const answers: ReplySender = {
    nowMs: () => nowMs,
    reply: () => undefined,
    refuse: () => undefined,
    causeOf: () => undefined,
  }
  const origin = new RemoteOrigin({ thread: 1, id: 1, dueMs: 10, chain: [] }, answers)
  expect(origin.wanted).toBe(true)
  nowMs = 10
  expect(origin.wanted).toBe(false)
})
