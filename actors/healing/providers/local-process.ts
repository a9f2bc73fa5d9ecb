// Starts, finds and stops the `troupe` processes of the local provider.
import { execFile, spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { waitFor } from '../wait-for.ts'
import type { ChildProcess } from 'node:child_process'
import type { AppClock } from 'troupe'

/** How long a node of the local provider may take to stop before it is killed. */
const providerStopMsMax = 30_000

const run = promisify(execFile)
const isSource = import.meta.url.endsWith('.ts')
const program = [
  ...(isSource ? ['--conditions=troupe-source'] : []),
  fileURLToPath(new URL(`../../../troupe.${isSource ? 'ts' : 'js'}`, import.meta.url)),
]

/** The running children of this process. Their command line reads as empty for a moment at start and exit. */
const children = new Map<number | undefined, ChildProcess>()

/** Leaves out the variables that identify this node. */
function childEnv(): NodeJS.ProcessEnv {
  const own = /^TROUPE_(CONFIG|APP|NAME|CLUSTER|DATA|JOURNAL|HTTP|LISTEN|ANNOUNCE|URL)$/
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !own.test(name)))
}

/** Returns the command's output. */
export async function runTroupe(
  args: readonly string[],
  signal: AbortSignal,
  input: string = '',
): Promise<string> {
  const running = run(process.execPath, [...program, ...args], { signal, env: childEnv() })
  // The exit code reports a process that ends before it reads.
  running.child.stdin?.on('error', () => undefined).end(input)
  try {
    return (await running).stdout
  } catch (cause) {
    throw new Error(`troupe ${args.slice(0, 2).join(' ')} failed: ${(cause as { stderr: string }).stderr}`, {
      cause,
    })
  }
}

/** Returns the process ID. An attached process stops when its IPC channel closes, however this process ends. */
export function startTroupe(
  args: readonly string[],
  logFile: string,
  isAttached: boolean,
  env: Readonly<Record<string, string>> = {},
): number | undefined {
  using stack = new DisposableStack()
  const log = stack.adopt(openSync(logFile, 'a', 0o600), closeSync)
  const child = spawn(process.execPath, [...program, ...args], {
    stdio: isAttached ? ['ignore', log, log, 'ipc'] : ['ignore', log, log],
    detached: true,
    windowsHide: true,
    env: { ...childEnv(), ...env },
  })
  // The caller notices a failed start by the missing ID.
  child.on('error', () => undefined).unref()
  child.channel?.unref()
  const { pid } = child
  children.set(pid, child)
  child.on('exit', () => children.delete(pid))
  return pid
}

/** Process IDs are reused, so a process that this one did not start must also have `argument` on its command line. */
export async function isAlive(pid: number | undefined, argument: string): Promise<boolean> {
  if (pid === undefined) return false
  if (children.has(pid)) return true
  return (await commandLineOf(pid).catch(() => '')).includes(`${argument} `)
}

async function commandLineOf(pid: number): Promise<string> {
  if (process.platform === 'linux')
    return (await readFile(`/proc/${pid}/cmdline`, 'utf8')).replaceAll('\0', ' ')
  if (process.platform !== 'win32') return (await run('ps', ['-ww', '-o', 'args=', '-p', String(pid)])).stdout
  const query = `[Console]::OutputEncoding = [Text.Encoding]::UTF8; (Get-CimInstance Win32_Process -Filter 'ProcessId = ${pid}').CommandLine`
  const { stdout } = await run('powershell.exe', ['-NoProfile', '-Command', query], { windowsHide: true })
  return stdout.replaceAll('"', '')
}

export async function stopProcess(
  clock: AppClock,
  pid: number | undefined,
  argument: string,
  isGraceful: boolean,
): Promise<void> {
  const hasEnded = async (): Promise<boolean> => !(await isAlive(pid, argument))
  for (const name of isGraceful ? ['SIGTERM', 'SIGKILL'] : ['SIGKILL']) {
    if (pid === undefined || (await hasEnded())) return
    signalProcess(pid, name)
    if (await waitFor(clock, hasEnded, providerStopMsMax, new AbortController().signal)) return
  }
  throw new Error(`process ${pid} did not stop`)
}

function signalProcess(pid: number, name: string): void {
  // On Windows every signal kills at once, so only an attached node can be asked to drain.
  const child = children.get(pid)
  if (process.platform === 'win32' && name === 'SIGTERM' && child?.connected === true)
    return child.disconnect()
  try {
    process.kill(pid, name)
  } catch (error) {
    // It may have exited since the check.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}
