// Waits for conditions and servers, for tests and benchmarks.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { offlineEnv } from './programs.ts'

/** Repeats `check` until it neither throws nor returns false. After the timeout, it throws the last error. */
export async function eventually<T>(check: () => T | Promise<T>, timeoutMs = 90_000): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs
  for (let pauseMs = 20; ; pauseMs = Math.min(200, pauseMs * 1.2)) {
    try {
      const result = await check()
      if (result !== false) return result
      throw new Error(`Still false: ${String(check)}`)
    } catch (error) {
      if (performance.now() > deadlineMs) throw error
    }
    await sleep(pauseMs)
  }
}

export async function acceptsConnections(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  socket.destroy()
  return true
}

/** Starts a server and waits until it is ready. Disposal kills the process and deletes its folder. */
export async function launch(
  [program = '', ...args]: readonly string[],
  isReady: (output: string) => Promise<boolean>,
  folder: string = mkdtempSync(join(tmpdir(), 'troupe-server-')),
  env: NodeJS.ProcessEnv = {},
  startMs: number = 240_000,
): Promise<AsyncDisposable> {
  // A start script may run the server as its child, so it gets a process group that can be ended as a whole.
  const detached = program.endsWith('.sh')
  const child = spawn(program, args, { cwd: folder, env: { ...offlineEnv, ...env }, detached })
  const exited = once(child, 'exit')
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => (output = `${output}${chunk}`.slice(-4000)))
  async function stop(): Promise<void> {
    if (detached && !hasEnded()) process.kill(-child.pid!, 'SIGKILL')
    else child.kill('SIGKILL')
    await exited
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  }
  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null
  await eventually(async () => hasEnded() || (await isReady(output)), startMs).catch(stop)
  if (hasEnded()) {
    await stop()
    throw new Error(`${program} did not start: ${output}`)
  }
  return { [Symbol.asyncDispose]: stop }
}
