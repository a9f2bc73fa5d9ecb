// Identifies processes and checks whether a recorded process is still running.
import { readdir, readFile } from 'node:fs/promises'

/** A pid alone is not enough: pids are reused, in a container on every restart. */
export interface ProcessIdentity {
  readonly pid: number
  /** Start time in clock ticks since boot; empty if unavailable. */
  readonly startTime: string
  /** Kernel boot id; empty if unavailable. */
  readonly bootId: string
}

export function thisProcess(): Promise<ProcessIdentity> {
  return processOf(process.pid)
}

/** Identifies a running process. */
export async function processOf(pid: number): Promise<ProcessIdentity> {
  const stat = await statOf(String(pid))
  return { pid, startTime: stat?.startTime ?? '', bootId: await bootId() }
}

/**
 * Returns true when in doubt. A process on another machine or in another pid namespace is invisible and counts as
 * dead.
 */
export async function isRunning({ pid, startTime, bootId: boot }: ProcessIdentity): Promise<boolean> {
  const here = await bootId()
  if (boot !== '' && here !== '' && boot !== here) return false
  if (!pidExists(pid)) return false
  const stat = await statOf(String(pid))
  if (stat === undefined) return true
  if (startTime !== '' && stat.startTime !== startTime) return false
  // A zombie counts as running while it has other threads, which may still complete a write.
  return !'ZX'.includes(stat.state) || (await threadCount(pid)) > 1
}

/** Signal 0 only checks for existence. A permission error means that the process exists. */
function pidExists(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return (error as { readonly code?: unknown }).code !== 'ESRCH'
  }
}

async function statOf(name: string): Promise<{ state: string; startTime: string } | undefined> {
  const text = await textOf(`/proc/${name}/stat`)
  // Field 2 is the command name in parentheses and may contain anything. Field 3 is the state and field 22 the start
  // time.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [state, startTime] = [fields[0], fields[19]]
  return state === undefined || startTime === undefined ? undefined : { state, startTime }
}

async function bootId(): Promise<string> {
  return (await textOf('/proc/sys/kernel/random/boot_id')).trim()
}

async function threadCount(pid: number): Promise<number> {
  return (await readdir(`/proc/${pid}/task`).catch(() => [])).length
}

/** Empty if unreadable, since not every system has /proc. */
function textOf(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '')
}
