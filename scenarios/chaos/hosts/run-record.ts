// A write-ahead record of the OS resources that a run creates, so they can be cleaned up after a crash.
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { lstat, mkdir, readdir, readFile, rm, rmdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isRunning, processOf, thisProcess } from '../../../node/platform/process-identity.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { tryParseJson } from '../../../node/platform/json/parse-json.ts'
import type { ProcessIdentity } from '../../../node/platform/process-identity.ts'

/** A resource created by a run. Removal is idempotent. */
export type Resource =
  /** Removal kills the processes in the namespace. */
  | { readonly made: 'namespace'; readonly name: string }
  | { readonly made: 'device'; readonly name: string }
  /** A v1 cgroup. Removal thaws its tasks and moves them to the parent. */
  | { readonly made: 'group'; readonly path: string }
  /** A process outside any namespace. */
  | { readonly made: 'process'; readonly process: ProcessIdentity }

interface StoredRecord {
  readonly owner: ProcessIdentity
  readonly traces: readonly Resource[]
}

const user = process.getuid?.() ?? 0
/** Cleanup acts on these records, so only the current user may be able to write them. */
const recordsFolder = join(tmpdir(), `troupe-chaos-${user}`)
const command = promisify(execFile)

export class RunRecord {
  /** Prefix of all resource names. Linux limits device names to 15 characters. */
  readonly prefix: string
  /** Working folder, removed on cleanup. */
  readonly folder: string
  readonly #owner: ProcessIdentity
  readonly #traces: Resource[]
  readonly #writing = new Mutex()

  private constructor(prefix: string, { owner, traces }: StoredRecord) {
    this.prefix = prefix
    this.folder = join(recordsFolder, prefix)
    this.#owner = owner
    this.#traces = [...traces]
  }

  static async begin(): Promise<RunRecord> {
    const record = new RunRecord(`tr${randomUUID().slice(0, 8)}`, { owner: await thisProcess(), traces: [] })
    await mkdir(record.folder, { recursive: true, mode: 0o700 })
    if (!(await isOurs())) throw foreign()
    await record.#write()
    return record
  }

  /** Cleans up runs whose process has exited. @returns the number of runs */
  static async reap(): Promise<number> {
    let count = 0
    for (const name of (await isOurs()) ? await readdir(recordsFolder) : []) {
      const kept = name.endsWith('.json') ? await read(join(recordsFolder, name)) : undefined
      if (kept === undefined || (await isRunning(kept.owner))) continue
      await new RunRecord(name.replace(/\.json$/, ''), kept).clear()
      count++
    }
    return count
  }

  /** Await this before creating the resources. */
  async note(...traces: readonly Resource[]): Promise<void> {
    this.#traces.push(...traces)
    await this.#writing.run(() => this.#write())
  }

  /** Does nothing for a process that could not start. */
  async noteProcess({ pid }: { readonly pid?: number | undefined }): Promise<void> {
    if (pid !== undefined) await this.note({ made: 'process', process: await processOf(pid) })
  }

  /** Removes the resources in reverse order, then the record. Ignores missing resources. */
  async clear(): Promise<void> {
    for (const trace of this.#traces.toReversed()) await undo(trace)
    await rm(this.folder, { recursive: true, force: true })
    await rm(`${this.folder}.json`, { force: true })
  }

  async #write(): Promise<void> {
    const kept: StoredRecord = { owner: this.#owner, traces: this.#traces }
    await writeFile(`${this.folder}.json`, JSON.stringify(kept), { mode: 0o600 })
  }
}

async function undo(trace: Resource): Promise<void> {
  switch (trace.made) {
    case 'namespace': {
      const pids = await output('ip', ['netns', 'pids', trace.name])
      for (const pid of pids.split('\n').filter(Boolean)) end(Number(pid))
      // Deleting the namespace also deletes both ends of its veth pairs.
      await output('ip', ['netns', 'del', trace.name])
      return
    }
    case 'device':
      await output('ip', ['link', 'del', trace.name])
      return
    case 'group':
      await removeCgroup(trace.path)
      return
    case 'process':
      if (await isRunning(trace.process)) end(trace.process.pid)
  }
}

/** Thaws a cgroup's tasks, moves them to the parent, and removes the cgroup. */
export async function removeCgroup(path: string): Promise<void> {
  await put(join(path, 'freezer.state'), 'THAWED')
  const tasks = await text(join(path, 'tasks'))
  for (const task of tasks.split('\n').filter(Boolean)) await put(join(path, '..', 'tasks'), task)
  await rmdir(path).catch(() => undefined)
}

/** Skips missing files, which differ by controller. */
async function put(file: string, value: string): Promise<void> {
  await writeFile(file, value, { flag: 'r+' }).catch(() => undefined)
}

async function output(program: string, args: readonly string[]): Promise<string> {
  try {
    return (await command(program, args)).stdout
  } catch {
    return ''
  }
}

/** Whether the folder is owned by, and writable only by, the current user. */
async function isOurs(): Promise<boolean> {
  const found = await lstat(recordsFolder).catch(() => undefined)
  return found?.isDirectory() === true && found.uid === user && (found.mode & 0o022) === 0
}

function foreign(): Fault {
  return new Fault(
    'disk-failed',
    `Cannot store the run record in ${recordsFolder}: the folder is not private to this user`,
    {
      hint: 'Remove it, or set TMPDIR to a folder of your own.',
      details: { trouble: 'forbidden' },
    },
  )
}

async function text(file: string): Promise<string> {
  return await readFile(file, 'utf8').catch(() => '')
}

async function read(file: string): Promise<StoredRecord | undefined> {
  return tryParseJson(await text(file)) as StoredRecord | undefined
}

function end(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // Already exited.
  }
}
