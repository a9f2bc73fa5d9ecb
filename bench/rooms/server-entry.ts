// One system's server in a process of its own. It reports its counters to its parent, and ends with it.
import { subscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import type { System } from './system.ts'

export type Counters = Record<'cpuUs' | 'heapBytes' | 'downBytes' | 'upBytes' | 'ms', number>

const [name, data = ''] = process.argv.slice(2)
const { system } = (await import(`./${name}.ts`)) as { system: System }
const sockets: Socket[] = []
const closed = { downBytes: 0, upBytes: 0 }
subscribe('net.server.socket', (message) => {
  const { socket } = message as { socket: Socket }
  sockets.push(socket)
  socket.once('close', () => {
    closed.downBytes += socket.bytesWritten
    closed.upBytes += socket.bytesRead
    sockets.splice(sockets.indexOf(socket), 1)
  })
})
process.on('disconnect', () => {
  void Promise.resolve(system.processes?.()?.[Symbol.asyncDispose]()).finally(() => process.exit())
})
process.on('message', (order) => {
  if (order === 'collect') for (let n = 0; n < 2; n++) globalThis.gc?.()
  const [cpu, { heapUsed, external }] = [process.cpuUsage(), process.memoryUsage()]
  process.send?.({
    cpuUs: cpu.user + cpu.system + 1_000 * (system.processes?.()?.cpuMs ?? 0),
    heapBytes: heapUsed + external,
    downBytes: sockets.reduce((sum, { bytesWritten }) => sum + bytesWritten, closed.downBytes),
    upBytes: sockets.reduce((sum, { bytesRead }) => sum + bytesRead, closed.upBytes),
    ms: performance.now(),
  } satisfies Counters)
})
process.send?.(await system.serve(data))
