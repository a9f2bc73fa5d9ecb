// The processes of one system under test: starts and ends them, and reads their CPU time and memory from /proc.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startPostgres } from '../../test/support/postgres.ts'
import { offlineEnv } from '../../test/support/programs.ts'

/** Linux reports CPU time in hundredths of a second. */
const tickMs = 10

export class Servers implements AsyncDisposable {
  readonly folder: string
  readonly #cleanup = new AsyncDisposableStack()
  readonly #roots: number[] = []

  constructor() {
    this.folder = this.#cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-e2e-'))).path
  }

  use<T extends Disposable>(resource: T): T {
    return this.#cleanup.use(resource)
  }

  start(
    command: string,
    args: readonly string[],
    env: NodeJS.ProcessEnv = {},
    user?: { uid: number; gid: number },
  ): void {
    const child = spawn(command, args, {
      ...user,
      cwd: this.folder,
      env: { ...process.env, ...offlineEnv, ...env },
      stdio: 'ignore',
    })
    const closed = once(child, 'close')
    const pid = child.pid
    if (pid === undefined) throw new Error(`Cannot start ${command}`)
    this.#roots.push(pid)
    this.#cleanup.defer(async () => {
      if (child.exitCode === null && this.#roots.includes(pid))
        for (const id of treeOf(pid)) process.kill(id, 'SIGKILL')
      await closed
    })
  }

  /** Ends the server that was started last, as a crash does. Its CPU time no longer counts. */
  killLast(): void {
    for (const pid of this.#roots.splice(-1).flatMap(treeOf)) process.kill(pid, 'SIGKILL')
  }

  /** With PostgreSQL's default settings. @returns its URL */
  async postgres(settings: Record<string, string> = {}): Promise<string> {
    const server = this.#cleanup.use(await startPostgres({ wal_level: 'replica', ...settings }))
    const [row] = await server.query("select split_part(pg_read_file('postmaster.pid'), E'\\n', 1) as pid")
    this.#roots.push(Number(row?.['pid']))
    return server.url
  }

  /** User and system time of all processes, including children that have ended. */
  get cpuMs(): number {
    return this.#sum((pid) => timeMs(`/proc/${pid}/stat`, 4))
  }

  /** The part of it in the first thread of each server. */
  get mainThreadsMs(): number {
    return this.#roots.reduce((sum, pid) => sum + timeMs(`/proc/${pid}/task/${pid}/stat`, 2), 0)
  }

  /** Shared pages count once. */
  get memoryMiB(): number {
    return this.#sum(
      (pid) => Number(/^Pss: +(\d+)/m.exec(read(`/proc/${pid}/smaps_rollup`))?.[1] ?? 0) / 1_024,
    )
  }

  /** The resident memory of the processes that the servers have started. */
  get childrenMiB(): number {
    const isChild = (pid: number): boolean => !this.#roots.includes(pid)
    return this.#sum((pid) =>
      isChild(pid) ? Number(/^VmRSS:\s+(\d+)/m.exec(read(`/proc/${pid}/status`))?.[1] ?? 0) / 1_024 : 0,
    )
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync()
  }

  #sum(valueOf: (pid: number) => number): number {
    return this.#roots.flatMap(treeOf).reduce((sum, pid) => sum + valueOf(pid), 0)
  }
}

/** Adds the first times in a `stat` file: user and system, then those of ended children. */
export function timeMs(path: string, count: number): number {
  const fields = read(path).split(') ').at(-1)?.split(' ') ?? []
  return tickMs * fields.slice(11, 11 + count).reduce((sum, ticks) => sum + Number(ticks), 0)
}

function treeOf(pid: number): number[] {
  try {
    const children = readdirSync(`/proc/${pid}/task`).flatMap(
      (task) => read(`/proc/${pid}/task/${task}/children`).match(/\d+/g) ?? [],
    )
    return [pid, ...children.map(Number).flatMap(treeOf)]
  } catch {
    return []
  }
}

/** Empty if the process has ended. */
export function read(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
