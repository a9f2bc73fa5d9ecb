// Injects faults into a process of this run using cgroups, prlimit and strace.
import { execFile, spawn } from 'node:child_process'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { removeCgroup } from './run-record.ts'
import type { RunRecord } from './run-record.ts'

/** The cgroup v1 mount point. */
const groups = '/sys/fs/cgroup'
const periodUs = 100_000

export type Revert = () => Promise<void>

export class ProcessControl {
  readonly #record: RunRecord
  readonly #pid: number
  #count = 0

  constructor(record: RunRecord, pid: number) {
    this.#record = record
    this.#pid = pid
  }

  /** Limits the process to a fraction of one core. */
  async limitCpu(share: number): Promise<Revert> {
    const path = await this.#group('cpu')
    await writeFile(join(path, 'cpu.cfs_period_us'), String(periodUs))
    await writeFile(join(path, 'cpu.cfs_quota_us'), String(Math.round(periodUs * share)))
    await writeFile(join(path, 'cgroup.procs'), String(this.#pid))
    return () => removeCgroup(path)
  }

  /** Freezes the threads whose names match. */
  async freeze(isMeant: (name: string) => boolean): Promise<Revert> {
    const path = await this.#group('freezer')
    const tasks = `/proc/${this.#pid}/task`
    for (const task of await readdir(tasks)) {
      const name = await readFile(`${tasks}/${task}/comm`, 'utf8')
      if (isMeant(name.trim())) await writeFile(join(path, 'tasks'), task)
    }
    await writeFile(join(path, 'freezer.state'), 'FROZEN')
    return () => removeCgroup(path)
  }

  /** Lowers the file descriptor limit to the number currently open. */
  async limitOpenFiles(): Promise<Revert> {
    const limits = await readFile(`/proc/${this.#pid}/limits`, 'utf8')
    const [, soft = '', hard = ''] = /^Max open files\s+(\d+)\s+(\d+)/m.exec(limits) ?? []
    const open = (await readdir(`/proc/${this.#pid}/fd`)).length
    const limit = async (count: string | number): Promise<void> =>
      void (await promisify(execFile)('prlimit', ['--pid', String(this.#pid), `--nofile=${count}:${hard}`]))
    await limit(open)
    return () => limit(soft)
  }

  /**
   * Fails or delays system calls.
   * @param injection in strace syntax, such as `fdatasync:error=EIO`
   */
  async inject(injection: string): Promise<Revert> {
    const [calls = ''] = injection.split(':')
    const args = [
      '-f',
      '-p',
      String(this.#pid),
      '-o',
      '/dev/null',
      '-e',
      `trace=${calls}`,
      '-e',
      `inject=${injection}`,
    ]
    const child = spawn('strace', args, { stdio: ['ignore', 'ignore', 'pipe'] })
    await this.#record.noteProcess(child)
    const ended = new Promise<void>((resolve) => child.on('close', () => resolve()))
    let stderr = ''
    await new Promise<void>((resolve, reject) => {
      child.stderr.setEncoding('utf8').on('data', (text: string) => {
        stderr += text
        if (stderr.includes('attached')) resolve()
      })
      child.on('error', reject)
      void ended.then(() =>
        reject(new Error(`strace cannot attach to process ${this.#pid}: ${stderr.trim()}`)),
      )
    })
    return async () => {
      // SIGKILL would leave the traced process stopped.
      child.kill('SIGINT')
      await ended
    }
  }

  async #group(controller: string): Promise<string> {
    const path = join(groups, controller, `${this.#record.prefix}-${this.#pid}-${++this.#count}`)
    await this.#record.note({ made: 'group', path })
    await mkdir(path)
    return path
  }
}
