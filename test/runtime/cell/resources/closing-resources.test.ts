// What the callbacks of a resource see and send once Troupe closes it.
import { AsyncResource } from 'node:async_hooks'
import { EventEmitter } from 'node:events'
import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { defineActor, startNode } from 'troupe'
import { expect, test } from 'vitest'
import { quiesce } from '../../../../runtime/migration/quiesce.ts'
import { startTestNode } from '../../../../scenarios/testing/test-node.ts'
import { holder, openers } from './holder.ts'

test('the tells of a resource that a restart has closed are dropped', async () => {
  await using node = await startTestNode()
  const callbacks: (() => void)[] = []
  openers.set('late', (self) => {
    const tell = AsyncResource.bind(() => self.ref.tell('closed'))
    callbacks.push(tell)
    return { close: tell }
  })
  const ref = await node.spawn(holder, 'holder', 'late')
  ref.kill()
  await node.advance(10)
  for (const tell of callbacks) tell()
  expect(await ref.ask('closes')).toBe(1)
})

test('a shared connection that the old resource has opened still reaches the new incarnation', async () => {
  await using node = await startTestNode()
  const shared = new EventEmitter()
  let receive: (() => void) | undefined
  openers.set('shared', ({ ref }) => {
    receive ??= AsyncResource.bind(() => void shared.emit('message'))
    const listener = () => ref.tell('closed')
    shared.on('message', listener)
    return { close: () => shared.off('message', listener) }
  })
  const ref = await node.spawn(holder, 'holder', 'shared')
  ref.kill()
  await node.advance(10)
  receive?.()
  expect(await ref.ask('closes')).toBe(1)
})

test('a move that fails aborts the signal before the resources close', async () => {
  await using node = await startTestNode()
  const seen: string[] = []
  openers.set('signal', (self) => {
    seen.push(`open ${self.signal.aborted}`)
    return { close: () => seen.push(`close ${self.signal.aborted}`) }
  })
  const ref = await node.spawn(holder, 'holder', 'signal')
  const resume = quiesce(node.runtime.cellAt('holder')!, { deadlineMs: 1_000 }, () => {})
  await node.advance(10)
  resume()
  await ref.ask('closes')
  expect(seen).toEqual(['open false', 'close true', 'open false'])
})

test('an actor whose file cannot open fails to start', async () => {
  await using node = await startNode({ threads: 0 })
  const file = join(import.meta.dirname, 'missing', 'lines.log')
  const log = defineActor('log', {
    resources: { out: () => createWriteStream(file).on('error', () => {}) },
    on: {},
  })
  await expect(node.spawn(log)).rejects.toMatchObject({ code: 'start-failed' })
})
