// Starts the process of a node's SQL engine, and sends it requests.
import { fork } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { EngineLink, EngineOptions, EngineProblem, EngineResponse } from './protocol.ts'

const entry = new URL(`./engine-entry${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url)
/** Characters of the process's standard error that are kept to explain its end. */
const errorTextMost = 4_000
const stallCheckMs = 1_000

export function startEngineProcess({ memoryMiB, stallMs, ended }: EngineOptions): EngineLink {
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
    if (ending !== undefined) return
    ending = { problem, message }
    for (const [id, resolve] of pending) resolve({ id, ...ending })
    pending.clear()
    clearInterval(stallCheck)
    ended()
  }
  // A starved engine is as silent as a frozen one, but its CPU time still grows.
  let still: { readonly ticks: number | undefined; checks: number } = { ticks: undefined, checks: 0 }
  const stallCheck = setInterval(() => {
    const ticks = pending.size === 0 ? undefined : cpuTicksOf(child.pid)
    if (ticks === undefined || ticks !== still.ticks) still = { ticks, checks: 0 }
    else if (++still.checks * stallCheckMs >= stallMs) {
      end(`it has used no CPU time for ${stallMs / 1_000} s`)
      child.kill('SIGKILL')
    }
  }, stallCheckMs).unref()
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
    still.checks = 0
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

/** Undefined on systems other than Linux, and once the process has ended. */
function cpuTicksOf(pid: number | undefined): number | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    const [user, system] = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11)
    return Number(user) + Number(system)
  } catch {
    return undefined
  }
}
