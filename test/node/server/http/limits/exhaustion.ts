// Nodes with a small heap and few descriptors, and the clients that use them up.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { socketPath } from '../../../../../node/client/protocol.ts'
import { findProgram, sourceNodeOptions } from '../../../../support/programs.ts'
import { adminToken, serveProcesses } from '../../../../support/serve.ts'

export const canLimitDescriptors = findProgram('prlimit') !== undefined

export function smallNodes(count: number, threads: number, args: string[] = []) {
  const limits = `--max-old-space-size=192 --import=${new URL('few-descriptors.ts', import.meta.url)}`
  return serveProcesses({
    count,
    args,
    apps: [join(import.meta.dirname, 'exhausted-app.ts')],
    env: { NODE_OPTIONS: `${sourceNodeOptions} ${limits}`, TROUPE_THREADS: `${threads}`, TROUPE_LOG: 'warn' },
  })
}

export const codeOf = (request: Promise<unknown>) =>
  request.then(
    () => 'ok',
    ({ code }) => code,
  )

/** Returns the sockets that the node has accepted. Disposing them closes all. */
export async function openSockets(url: string, count: number) {
  const all = Array.from(
    { length: count },
    () =>
      new WebSocket(url.replace('http', 'ws') + socketPath, {
        headers: { authorization: `Bearer ${adminToken}` },
      }),
  )
  await Promise.all(
    all.map((socket) => new Promise((resolve) => socket.on('open', resolve).on('error', resolve))),
  )
  return Object.assign(
    all.filter(({ readyState }) => readyState === WebSocket.OPEN),
    { [Symbol.dispose]: () => all.forEach((socket) => socket.terminate()) },
  )
}

/** Each socket asks for a report of 1 MB, and reads nothing. */
export function askWithoutReading(sockets: readonly WebSocket[], id: number) {
  for (const socket of sockets) {
    socket.pause()
    socket.send(JSON.stringify({ type: 'call', id, name: 'report' }), () => {})
  }
}

export async function storeNotes(client, count: number, bytes: number) {
  const keys = Array.from({ length: count }, (_, index) => `${bytes}-${index}`)
  for (const key of keys)
    await client.entity('note', key).ask('save', bytes, { retry: true, timeoutMs: 30_000 })
  return keys
}

/** What a thread of `smallNodes` can leak while it stays clearly below the level of refusal. */
const headStartMiB = { main: 40, worker: 120 }

/** Activates a new entity that leaks, and returns the outcome. Only a refusal stops the leak. */
const leakOnce = (client, thread: keyof typeof headStartMiB = 'worker') =>
  codeOf(client.entity('page', crypto.randomUUID()).ask('render', headStartMiB[thread]))

export async function leakUntilRefused(client, thread: keyof typeof headStartMiB = 'worker') {
  for (let number = 0; number < 400; number++) {
    if ((await leakOnce(client, thread)) === 'entities-full') return
    await sleep(50)
  }
  throw new Error('No activation was refused')
}

/** Goes on leaking after a refusal, as an app's users would, until a worker has ended. Returns the codes of those ends. */
export async function leakUntilWorkerEnds(client, nodes: readonly { output(): string }[]) {
  for (let number = 0; number < 2_000 && workerEnds(nodes).length === 0; number++) {
    await leakOnce(client)
    await sleep(50)
  }
  return workerEnds(nodes)
}

/** The fault codes with which the nodes have lost workers, without duplicates. */
export function workerEnds(nodes: readonly { output(): string }[]): string[] {
  const lines = nodes.flatMap((node) => node.output().split('\n'))
  const losses = lines.filter((line) => line.includes('"event":"thread-lost"'))
  return [...new Set(losses.map((line) => JSON.parse(line).details.code))]
}
