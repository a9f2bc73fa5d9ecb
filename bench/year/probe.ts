// Preloaded into every thread of a measured node. On request, each collects its garbage and reports its heap.
import { getHeapSpaceStatistics } from 'node:v8'
import { isMainThread } from 'node:worker_threads'

const channel = new BroadcastChannel('heaps')
const workers = new Set<object>()

function heapBytes(): number {
  for (let pass = 0; pass < 2; pass++) globalThis.gc?.()
  // Compiled code comes and goes with the optimizer, so it is left out.
  return getHeapSpaceStatistics()
    .filter(({ space_name: name }) => !/code|trusted/.test(name))
    .reduce((sum, space) => sum + space.space_used_size, 0)
}

if (isMainThread)
  process.on('worker', (worker) => void workers.add(worker.once('exit', () => workers.delete(worker))))
else
  channel.addEventListener(
    'message',
    (event) => void ((event as MessageEvent).data === 'read' && post(heapBytes())),
  )
channel.unref()

function post(message: unknown): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel has no origin
  channel.postMessage(message)
}

/** Call it in the main thread. */
export async function readHeaps(): Promise<{ main: number; others: number }> {
  const sizes: number[] = []
  const { promise, resolve } = Promise.withResolvers<void>()
  const hear = (event: Event): void => {
    if (sizes.push(Number((event as MessageEvent).data)) >= workers.size) resolve()
  }
  channel.addEventListener('message', hear)
  post('read')
  if (workers.size > 0) await promise
  channel.removeEventListener('message', hear)
  return { main: heapBytes(), others: sizes.reduce((sum, size) => sum + size, 0) }
}
