// The `retry` option of an ask: outages are waited for, and permanent failures are reported at once.
import { expect, test } from 'vitest'
import { defineActor, startNode } from 'troupe'
import { caller, durableCounter } from './retry-actors.ts'
import { Fault } from '../../../runtime/faults/fault.ts'

const load = [new URL('retry-actors.ts', import.meta.url).href]

function failing(code: string, times: number) {
  const calls = { count: 0 }
  const definition = defineActor('failing', {
    on: {
      get() {
        if (++calls.count > times) return 'done'
        throw code === 'bug'
          ? new TypeError('a bug')
          : new Fault(code, `Cannot get: ${code}`, { hint: 'Wait.' })
      },
    },
  })
  return { calls, definition }
}

test('reaches an actor that starts later', async () => {
  await using node = await startNode()
  const { definition } = failing('', 0)
  const ref = node.lookup(definition, 'late')
  await expect(ref.ask('get')).rejects.toMatchObject({ code: 'actor-unknown' })
  const reply = ref.ask('get', undefined, { retry: true })
  await node.spawn(definition, 'late')
  expect(await reply).toBe('done')
})

test.each(['node-lost', 'journal-unreachable', 'mailbox-full'])('retries after %s', async (code) => {
  await using node = await startNode()
  const { calls, definition } = failing(code, 1)
  expect(await (await node.spawn(definition)).ask('get', undefined, { retry: true })).toBe('done')
  expect(calls.count).toBe(2)
})

test.each([
  ['account-overdrawn', 'account-overdrawn'],
  ['journal-damaged', 'journal-damaged'],
  ['bug', 'handler-failed'],
])('does not retry after %s', async (thrown, code) => {
  await using node = await startNode()
  const { calls, definition } = failing(thrown, 1)
  const reply = (await node.spawn(definition)).ask('get', undefined, { retry: true })
  await expect(reply).rejects.toMatchObject({ code })
  expect(calls.count).toBe(1)
})

test('gives up with the last fault when the time is over or the signal has aborted', async () => {
  await using node = await startNode()
  const { calls, definition } = failing('node-lost', Infinity)
  const ref = await node.spawn(definition)
  const fault = { code: 'service-unavailable', outcome: 'unknown', cause: { code: 'node-lost' } }
  const aborted = { signal: AbortSignal.abort() }
  await expect(ref.ask('get', undefined, { retry: aborted })).rejects.toMatchObject(fault)
  expect(calls.count).toBe(1)
  await expect(ref.ask('get', undefined, { retry: { forMs: 300 } })).rejects.toMatchObject(fault)
  await expect(ref.ask('get', undefined, { retry: { forMs: NaN } })).rejects.toMatchObject({
    code: 'timeout-invalid',
  })
})

test.each([0, 1])('names the missing journal at once, with %i worker threads', async (threads) => {
  await using node = await startNode({ threads, load })
  const fault = { details: { failure: 'journal-missing' }, message: expect.stringContaining('no journal') }
  const ref = node.entity(durableCounter, 'a')
  // The second ask arrives during the entity's cooldown.
  for (let round = 0; round < 2; round++)
    await expect(ref.ask('get', undefined, { retry: true })).rejects.toMatchObject(fault)
  const relay = await node.spawn(caller)
  for (const key of ['a', 'b'])
    await expect(relay.ask('get', key, { timeoutMs: 20_000 })).rejects.toMatchObject(fault)
})

test('does not retry with retry: false', async () => {
  await using node = await startNode()
  const { calls, definition } = failing('node-lost', 1)
  const reply = (await node.spawn(definition)).ask('get', undefined, { retry: false })
  await expect(reply).rejects.toMatchObject({ code: 'node-lost' })
  expect(calls.count).toBe(1)
})
