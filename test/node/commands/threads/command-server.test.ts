// The per-thread command server.
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { feedRecordsMax } from '../../../../node/commands/framework/dispatch/feed.ts'
import { batchRecordsMax, streamsOpenMax, CommandServer } from '../../../../node/commands/command-server.ts'
import { castFiles } from '../../console/fixtures/test-console.ts'
import type { TestNode } from 'troupe/testing'
import type { RecordBatch } from '../../../../node/hosting/thread-rpc/command-protocol.ts'

async function openNode(): Promise<{ readonly node: TestNode; readonly desk: CommandServer }> {
  const node = await startTestNode({ load: castFiles })
  await node.spawn(node.definitions.get('counter') as never, 'clicks')
  return { node, desk: new CommandServer(node) }
}

const allEvents = { path: undefined, kind: undefined, since: undefined, for: undefined, count: undefined }

async function nextBatch(harness: CommandServer, id: number): Promise<RecordBatch> {
  return JSON.parse(await harness.handle({ act: 'next', id })) as RecordBatch
}

test('runs a command and returns JSON text', async () => {
  const { node, desk: harness } = await openNode()
  await using _ = node
  const answer = await harness.handle({ act: 'run', id: 1, name: 'info', input: { actor: 'clicks' } })
  expect(JSON.parse(answer)).toMatchObject({ path: 'clicks' })
})

test('rejects an unknown command or the wrong request type', async () => {
  const { node, desk: harness } = await openNode()
  await using _ = node
  for (const name of ['nonsense', 'tail'])
    await expect(harness.handle({ act: 'run', id: 1, name, input: {} })).rejects.toMatchObject({
      code: 'command-unknown',
    })
  for (const name of ['nonsense', 'info'])
    await expect(harness.handle({ act: 'open', id: 1, name, input: {} })).rejects.toMatchObject({
      code: 'command-unknown',
    })
})

test('bounds batch size and counts dropped records', async () => {
  const { node, desk: harness } = await openNode()
  await using _ = node
  await harness.handle({ act: 'open', id: 7, name: 'tail', input: allEvents })
  const cell = node.runtime.cellAt('clicks')
  if (cell === undefined) throw new Error('clicks lives')
  const lost = 5
  for (let n = 0; n < batchRecordsMax; n++) node.runtime.host.events.emit('log', cell, n)
  await node.settle()
  // With no reader, the remaining records fill the buffer.
  for (let n = 0; n < feedRecordsMax - batchRecordsMax + lost; n++) {
    node.runtime.host.events.emit('log', cell, n)
    if (n % 1_000 === 0) await node.settle()
  }
  await node.settle()
  const batch = await nextBatch(harness, 7)
  expect(batch).toMatchObject({ dropped: lost, isEnd: false })
  expect(batch.records).toHaveLength(batchRecordsMax)
  expect((await nextBatch(harness, 7)).dropped).toBe(0)
  await harness.handle({ act: 'cancel', id: 7 })
  expect(await nextBatch(harness, 7)).toEqual({ records: [], dropped: 0, isEnd: true })
})

test('limits open streams per thread', async () => {
  const { node, desk: harness } = await openNode()
  await using _ = node
  const input = { path: undefined, sort: 'mailbox', every: 1_000, count: undefined, limit: 1, once: false }
  for (let id = 0; id < streamsOpenMax; id++) await harness.handle({ act: 'open', id, name: 'top', input })
  const more = { act: 'open', id: streamsOpenMax, name: 'top', input } as const
  await expect(harness.handle(more)).rejects.toMatchObject({ code: 'streams-full' })
  await harness.handle({ act: 'cancel', id: 0 })
  await harness.handle(more)
  for (let id = 0; id <= streamsOpenMax; id++) await harness.handle({ act: 'cancel', id })
})

test("propagates a stream's fault", async () => {
  const { node, desk: harness } = await openNode()
  await using _ = node
  const input = { path: 'clicks', sort: 'mailbox', every: 100, count: undefined, limit: 1, once: false }
  await harness.handle({ act: 'open', id: 1, name: 'top', input })
  node.find('clicks')?.stop()
  const [next] = await Promise.allSettled([nextBatch(harness, 1), node.advance(200)])
  expect(next).toMatchObject({ status: 'rejected', reason: { code: 'actor-unknown' } })
})

test('rejects an unknown request', async () => {
  await using node = await startTestNode({ threads: 1 })
  const refused = await node.coordinator
    ?.call(1, 'nonsense' as never, null as never)
    .catch((fault: unknown) => fault)
  expect(refused).toMatchObject({ code: 'call-unknown' })
})

test('propagates cancellation', async () => {
  const { node, desk: harness } = await openNode()
  await using _ = node
  const stopping = harness.handle({
    act: 'run',
    id: 3,
    name: 'ask',
    input: { actor: 'clicks', message: 'value', timeout: 50 },
  })
  await harness.handle({ act: 'cancel', id: 3 })
  await expect(stopping).rejects.toMatchObject({ code: 'command-cancelled' })
  await node.advance(100)
})
