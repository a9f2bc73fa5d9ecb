// Starts the process of a node's SQL engine, and sends it requests.
import { fork } from 'node:child_process'
import type { EngineLink, EngineProblem, EngineResponse } from './protocol.ts'

const entry = new URL(`./engine-entry${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url)

export function startEngineProcess(memoryMiB: number): EngineLink {
  // It gets none of the node's secrets. Each running statement takes a thread of the pool.
  const { PATH, SystemRoot, LD_LIBRARY_PATH } = process.env
  const child = fork(entry, [String(memoryMiB)], {
    env: { PATH, SystemRoot, LD_LIBRARY_PATH, UV_THREADPOOL_SIZE: '6', MALLOC_ARENA_MAX: '2' },
    execArgv: ['--no-warnings'],
    serialization: 'advanced',
    stdio: ['ignore', 'pipe', 'ignore', 'ipc'],
  })
  const pending = new Map<number, (response: EngineResponse) => void>()
  let [lastId, lastWords] = [0, '']
  let ending: { readonly problem: EngineProblem; readonly message: string } | undefined
  const end = (message: string): void => {
    ending ??= { problem: 'ended', message }
    for (const [id, resolve] of pending) resolve({ id, ...ending })
    pending.clear()
  }
  const reasons: Readonly<Record<string, string>> = {
    memory: `it needed more than its ${memoryMiB} MiB`,
    timeout: 'a statement ran on after its time',
  }
  child.stdout?.on('data', (text: Buffer) => (lastWords += text.toString()))
  child.on('error', ({ message }) => end(message))
  child.on('close', (code, signal) => end(reasons[lastWords] ?? `its process ended with ${signal ?? code}`))
  child.on('message', (response: EngineResponse) => {
    pending.get(response.id)?.(response)
    pending.delete(response.id)
  })
  return {
    hasRealTime: true,
    send(method, input) {
      const id = ++lastId
      if (ending !== undefined) return Promise.resolve({ id, ...ending })
      return new Promise((resolve) => {
        // If the process has gone, `close` tells why.
        child.send({ id, method, input }, () => {})
        pending.set(id, resolve)
      })
    },
    close: () => void child.kill('SIGKILL'),
  }
}
