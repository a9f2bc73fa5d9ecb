// Tests respawn retries and the reporting of roots that cannot be respawned.
import { expect, test } from 'vitest'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { startTestNode } from 'troupe/testing'
import { diarist, fickle, hesitant, moods } from '../threads/fixtures/hosted-actors.ts'
import { returnRetryMs, returnTriesMax } from '../../../../node/hosting/thread-recovery/respawner.ts'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import type { Ref } from 'troupe'
import type { TestNode } from 'troupe/testing'

const load = [new URL('../../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname]
const tenants = [new URL('../threads/fixtures/hosted-actors.ts', import.meta.url).href]
/** Until the last try is over. */
const triesMs = returnRetryMs * 2 ** returnTriesMax

function diskFull(): Fault {
  return new Fault('journal-full', 'Cannot keep a record: the disk is full', {
    hint: 'Make room.',
    outcome: 'known',
  })
}

test('emits an event with the reason when a root is not respawned', async () => {
  await using node = await startTestNode({ threads: 1, load })
  await node.spawn(counter, { name: 'clicks', place: { thread: 1 } })
  const reasons: unknown[] = []
  node.runtime.host.events.follow(({ kind, subject, detail }) => {
    if (kind === 'failed') reasons.push([subject.path, Fault.is(detail) && detail.code])
  })
  node.killThread(1)
  await node.settle()
  expect(reasons).toEqual([])
  // It was the only root on the lost thread and is now quarantined.
  const home = node.coordinator!.directory.homes.get('clicks')!
  node.threads.kill(home.thread)
  await node.settle()
  expect(reasons).toEqual([['clicks', 'thread-killer']])
})

test('retries a failing respawn, then ends the root', async () => {
  await using node = await startTestNode({ threads: 2, load: tenants })
  const ref = await node.spawn(fickle, { name: 'a', place: { thread: 1 } })
  await node.spawn(fickle, { name: 'b', place: { thread: 1 } })
  moods.push(...Array<string>(returnTriesMax).fill('the disk is full'))
  node.killThread(1)
  await node.advance(triesMs)
  expect(await ref.ask('ping')).toBe('pong')
  moods.push(...Array<string>(2 * returnTriesMax).fill('the disk is full'))
  node.killThread(1)
  await node.advance(triesMs)
  expect([node.find('a'), node.find('b')]).toEqual([undefined, undefined])
})

test('retries a start that fails after placement without notifying watchers', async () => {
  await using node = await startTestNode({ threads: 2, load: tenants })
  const ref = await node.spawn(hesitant, { name: 'a', place: { thread: 1 } })
  const heard: string[] = []
  ref.watch(({ cause }) => void heard.push(cause))
  await node.settle()
  moods.push(...Array<string>(returnTriesMax - 1).fill('the disk is full'))
  node.killThread(1)
  await node.settle()
  // Watches and asks between attempts wait for the next attempt.
  ref.watch(({ cause }) => void heard.push(cause))
  const asked = ref.ask('ping', undefined, { timeoutMs: triesMs })
  await expect(node.spawn(hesitant, 'a')).rejects.toMatchObject({ code: 'name-taken' })
  await node.advance(triesMs)
  expect([moods, heard]).toEqual([[], []])
  expect(await ref.ask('ping')).toBe('pong')
  expect(await asked).toBe('pong')
  ref.stop()
  await node.settle()
  expect(heard).toEqual(['stopped', 'stopped'])
})

test('reports one exit when starts keep failing after placement', async () => {
  await using node = await startTestNode({ threads: 2, load: tenants })
  const ref = await node.spawn(hesitant, { name: 'a', place: { thread: 1 } })
  const heard: string[] = []
  ref.watch(({ cause }) => void heard.push(cause))
  await node.settle()
  moods.push(...Array<string>(returnTriesMax).fill('the disk is full'))
  node.killThread(1)
  await node.advance(triesMs)
  expect([moods, heard, node.find('a')]).toEqual([[], ['failed'], undefined])
  await node.spawn(hesitant, { name: 'a', place: { thread: 1 } })
})

test('a durable root respawns once the disk has space again', async () => {
  const journal = new MemoryJournal(new ManualClock())
  await using node = await startTestNode({ threads: 2, load: tenants, journal })
  const ref = await node.spawn(diarist, { name: 'a', place: { thread: 1 } })
  for (let tries = 1; tries < returnTriesMax; tries++) journal.failNext(diskFull())
  node.killThread(1)
  await node.advance(triesMs)
  expect(await ref.ask('starts')).toBe(2)
})

test('retries a start that fails because another thread is lost', async () => {
  await using node = await startTestNode({ threads: 2, load: tenants })
  const ref = await node.spawn(hesitant, { name: 'a', place: { thread: 1 } })
  moods.push('thread-lost')
  node.killThread(1)
  await node.advance(triesMs)
  expect([moods, await ref.ask('ping')]).toEqual([[], 'pong'])
})

/** A respawning root whose start fails when the disk responds, and its observed exits. */
async function failing(node: TestNode, journal: MemoryJournal): Promise<{ ref: Ref; heard: string[] }> {
  const ref = await node.spawn(diarist, { name: 'a', place: { thread: 1 } })
  const heard: string[] = []
  ref.watch(({ cause }) => void heard.push(cause))
  await node.settle()
  journal.hold()
  journal.failNext(diskFull())
  node.killThread(1)
  await node.settle()
  return { ref, heard }
}

test('a root stopped during respawn ends even if the start fails', async () => {
  const journal = new MemoryJournal(new ManualClock())
  await using node = await startTestNode({ threads: 2, load: tenants, journal })
  const { ref, heard } = await failing(node, journal)
  await expect(node.move(ref, { thread: 2 })).rejects.toMatchObject({ code: 'move-refused' })
  ref.stop()
  await node.settle()
  journal.letGo()
  await node.advance(triesMs)
  expect([heard, node.find('a')]).toEqual([['failed'], undefined])
})

test('a root killed during respawn can be restarted by its supervisor', async () => {
  const journal = new MemoryJournal(new ManualClock())
  await using node = await startTestNode({ threads: 2, load: tenants, journal })
  const { ref, heard } = await failing(node, journal)
  ref.kill()
  await node.settle()
  journal.letGo()
  await node.advance(triesMs)
  expect([heard, typeof (await ref.ask('starts'))]).toEqual([[], 'number'])
  ref.stop()
  await node.settle()
  expect(heard).toEqual(['stopped'])
})

test('isolates an entity that was in more lost threads than its neighbours', async () => {
  await using node = await startTestNode({ threads: 1, load })
  const threadOf = async (key: string) => {
    await node.entity(counter, key).ask('value')
    return node.coordinator!.directory.homes.get(`counter/${key}`)!.thread
  }
  for (const neighbour of ['a', 'b']) {
    expect(await threadOf(neighbour)).toBe(await threadOf('killer'))
    node.killThread(1)
    await node.settle()
  }
  expect(await threadOf('killer')).not.toBe(await threadOf('b'))
})
