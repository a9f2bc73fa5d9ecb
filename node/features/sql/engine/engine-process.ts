// Starts the process of a node's SQL engine, and sends it requests.
import { fork } from 'node:child_process'
import type { EngineLink, EngineProblem, EngineResponse } from './protocol.ts'

const entry = new URL(`./engine-entry${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url)
/** Characters of the process's standard error that are kept to explain its end. */
const errorTextMost = 4_000

export function startEngineProcess(memoryMiB: number): EngineLink {
  // It gets none of the node's secrets. Each running statement takes a thread of the pool.
  const { PATH, SystemRoot, LD_LIBRARY_PATH } = process.env
  const child = fork(entry, [String(memoryMiB)], {
    env: { PATH, SystemRoot, LD_LIBRARY_PATH, UV_THREADPOOL_SIZE: '6', MALLOC_ARENA_MAX: '2' },
    execArgv: ['--no-warnings'],
    serialization: 'advanced',
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  })
  const pending = new Map<number, (response: EngineResponse) => void>()
  let [lastId, lastWords, errorText, hasAnswered] = [0, '', '', false]
  let ending: { readonly problem: EngineProblem; readonly message: string } | undefined
  const end = (message: string, problem: EngineProblem = 'ended'): void => {
    ending ??= { problem, message }
    for (const [id, resolve] of pending) resolve({ id, ...ending })
    pending.clear()
  }
  const reasons: Readonly<Record<string, string>> = {
    memory: `it needed more than its ${memoryMiB} MiB`,
    timeout: 'a statement ran on after its time',
  }
  child.stdout?.on('data', (text: Buffer) => (lastWords += text.toString()))
  child.on('error', ({ message }) => end(message))
  child.stderr?.on(
    'data',
    (text: Buffer) => (errorText = (errorText + text.toString()).slice(-errorTextMost)),
  )
  child.on('close', (code, signal) => {
    const lines = errorText.trim().split('\n')
    const error = lines.find((line) => /^\w*Error\b/.test(line)) ?? lines[0] ?? ''
    const exit = `its process ended with ${signal ?? code}${error === '' ? '' : `: ${error}`}`
    // The node, the engine's own limits and the system's memory limit all end it with SIGKILL.
    end(reasons[lastWords] ?? exit, hasAnswered || signal === 'SIGKILL' ? 'ended' : 'missing')
  })
  child.on('message', (response: EngineResponse) => {
    hasAnswered = true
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
