// Diagnoses a real worker whose event loop is blocked.
import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { careless, room } from '../../hosting/thread-recovery/stray-actors.ts'
import { eventually } from '../../../support/readiness.ts'
import { ThreadedConsole } from './threaded-console.ts'

test('threads and why name the actor that blocks a thread', async () => {
  const load = [new URL('../../hosting/thread-recovery/stray-actors.ts', import.meta.url).href]
  const node = await startNode({ threads: 1, threadStallMs: 600_000, load, log: false })
  await using shell = new ThreadedConsole(node)
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(() => node.coordinator.workerPool.inSlot(1).thread.terminate())
  await node.spawn(room, 'neighbour')
  await node.spawn(careless, 'hog')
  node.lookup('hog').tell('spin')
  await eventually(async () => (await shell.data('threads')).threads[1].blockedBy?.actor === 'hog')
  expect(await shell.data('why neighbour')).toMatchObject({
    message: expect.stringContaining('blocked by "hog" at stray-actors.ts'),
  })
  expect(await shell.data('why nobody')).toMatchObject({ code: 'actor-unknown' })
})
