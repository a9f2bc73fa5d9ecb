// Validation, limits and cleanup of commands from other nodes.
import { expect, test } from 'vitest'
import { NodeCommandServer } from '../../../node/commands/node-command-server.ts'
import { streamsOpenMax, commandsRunningMax } from '../../../node/commands/command-server.ts'
import { TestNode } from 'troupe/testing'
import { castFiles } from '../console/fixtures/test-console.ts'
import type { CommandRequest } from '../../../node/hosting/thread-rpc/command-protocol.ts'

async function openHarness(): Promise<{ readonly node: TestNode; readonly desk: NodeCommandServer }> {
  const node = new TestNode({ strict: true })
  for (const file of castFiles) await node.definitions.load(file)
  await node.openThreads()
  return { node, desk: new NodeCommandServer(node) }
}

const run = (name: string, input: unknown, id = 1): CommandRequest => ({ act: 'run', id, name, input })
const open = (name: string, input: unknown, id = 1): CommandRequest => ({ act: 'open', id, name, input })

test('serves actor commands and fan-out commands', async () => {
  const { node, desk: harness } = await openHarness()
  await using _ = node
  await node.spawnRoot({ definition: node.definitions.get('counter'), options: 'clicks', args: [] })
  expect(JSON.parse(await harness.handle(run('ls', {}), 2))).toMatchObject({ total: 1 })
  expect(
    JSON.parse(await harness.handle(run('ask', { actor: 'clicks', message: 'value' }), 2)),
  ).toMatchObject({
    reply: 0,
  })
  expect(JSON.parse(await harness.handle(run('paths', { start: 'cl', limit: 5 }), 2))).toEqual(['clicks'])
  expect(JSON.parse(await harness.handle(run('tallies', ['clicks', 'else']), 2))).toEqual([
    { path: 'clicks', definition: 'counter', restarts: 0, good: 1, failed: 0 },
  ])
  expect(JSON.parse(await harness.handle(run('pulse', null), 2))).toMatchObject({ actors: 1 })
})

const refused: readonly (readonly [name: string, input: unknown, code: string])[] = [
  ['load', { file: '/etc/passwd' }, 'command-unknown'],
  ['spawn', { definition: 'counter' }, 'command-unknown'],
  ['journal compact', {}, 'command-unknown'],
  ['drain', { node: 'a' }, 'command-unknown'],
  ['frobnicate', {}, 'command-unknown'],
  ['burden', { path: 'clicks' }, 'command-unknown'],
  ['tail', {}, 'command-unknown'],
  ['ls', { limit: -1 }, 'argument-invalid'],
  ['ls', { limit: 1e9 }, 'argument-invalid'],
  ['ls', { constructor: 1 }, 'option-unknown'],
  ['ls', { path: {} }, 'argument-invalid'],
  ['ask', null, 'argument-missing'],
  ['paths', { start: 'x'.repeat(5_000), limit: 5 }, 'argument-invalid'],
  ['paths', { start: '', limit: 1e6 }, 'argument-invalid'],
  ['tallies', 'clicks', 'argument-invalid'],
  ['tallies', [''], 'argument-invalid'],
  ['tallies', Array.from({ length: 101 }, () => 'clicks'), 'argument-invalid'],
]

test.each(refused)('%s with %j is refused', async (name, input, code) => {
  const { node, desk: harness } = await openHarness()
  await using _ = node
  await expect(harness.handle(run(name, input), 2)).rejects.toMatchObject({ code })
})

test('validates stream requests', async () => {
  const { node, desk: harness } = await openHarness()
  await using _ = node
  await expect(harness.handle(open('news', { kinds: 'all' }), 2)).rejects.toMatchObject({
    code: 'argument-invalid',
  })
  await expect(harness.handle(open('events', {}), 2)).rejects.toMatchObject({
    code: 'command-unknown',
  })
  await expect(harness.handle(open('ls', {}), 2)).rejects.toMatchObject({ code: 'command-unknown' })
})

test("keeps limits per caller and cancels a departed caller's work", async () => {
  const { node, desk: harness } = await openHarness()
  await using _ = node
  for (let id = 1; id <= streamsOpenMax; id++) await harness.handle(open('tail', {}, id), 2)
  await expect(harness.handle(open('tail', {}, 99), 2)).rejects.toMatchObject({ code: 'streams-full' })
  const next = harness.handle({ act: 'next', id: 1 }, 2)
  harness.ended(2)
  expect(JSON.parse(await next)).toMatchObject({ isEnd: true })
  await harness.handle(open('tail', {}, 1), 3)
  harness.keep((member) => member !== 3)
})

test('limits concurrent commands per caller', async () => {
  const { node, desk: harness } = await openHarness()
  await using _ = node
  await node.spawnRoot({ definition: node.definitions.get('keeper'), options: 'box', args: [] })
  await node.spawnRoot({ definition: node.definitions.get('counter'), options: 'clicks', args: [] })
  node.operator.suspend(node.runtime.cellAt('clicks') as never)
  const asked = { actor: 'clicks', message: 'value' }
  const waiting = Array.from({ length: commandsRunningMax }, (_one, id) =>
    harness.handle(run('ask', asked, id + 1), 2),
  )
  const settled = Promise.allSettled(waiting)
  await expect(harness.handle(run('ls', {}, 999), 2)).rejects.toMatchObject({ code: 'streams-full' })
  harness.ended(2)
  await node.advance(10_000)
  expect((await settled).every(({ status }) => status === 'rejected')).toBe(true)
})
