// A process that runs jobs by the line protocol of job.ts. It exits when its stdin ends.
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { formatJob } from './job.ts'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { Job, Result } from './job.ts'

/** A process that prints nothing for this long is killed. */
const silenceMsMax = 60_000

export class PeerProcess implements AsyncDisposable {
  readonly #child: ChildProcessWithoutNullStreams
  readonly #lines: AsyncIterator<string, undefined>
  readonly #closed: Promise<unknown>
  #stderr = ''

  private constructor(program: string, args: readonly string[]) {
    this.#child = spawn(program, args)
    this.#child.stderr.on(
      'data',
      (text: Buffer) => (this.#stderr = `${this.#stderr}${String(text)}`.slice(-4_000)),
    )
    // A write to a process that has exited is reported by the next read.
    this.#child.stdin.on('error', () => undefined)
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
    this.#closed = once(this.#child, 'close')
  }

  static async start(program: string, args: readonly string[]): Promise<PeerProcess> {
    const peer = new PeerProcess(program, args)
    await peer.#read((line) => line === 'ready')
    return peer
  }

  /** Starts an entry of this folder, without the options of this process. */
  static node(entry: string, ...args: readonly string[]): Promise<PeerProcess> {
    const file = fileURLToPath(new URL(`./${entry}-entry.ts`, import.meta.url))
    return PeerProcess.start(process.execPath, ['--expose-gc', file, ...args])
  }

  /** CPU time of all its threads so far. Needs Linux. */
  get cpuSeconds(): number {
    const tasks = `/proc/${this.#child.pid}/task`
    return readdirSync(tasks).reduce(
      (sum, task) => sum + Number.parseInt(readFileSync(`${tasks}/${task}/schedstat`, 'utf8'), 10) / 1e9,
      0,
    )
  }

  async run(job: Job): Promise<Result> {
    this.#child.stdin.write(formatJob(job))
    const [amount, per] = (await this.#read((line) => /^-?\d+ [\d.]+$/.test(line))).split(' ')
    return [Number(amount), Number(per)]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.stdin.end()
    await this.#killIfSilent(this.#closed)
  }

  async #read(isExpected: (line: string) => boolean): Promise<string> {
    const { value } = await this.#killIfSilent(this.#lines.next())
    if (value !== undefined && isExpected(value)) return value
    await this[Symbol.asyncDispose]()
    throw new Error(`${this.#child.spawnargs.join(' ')} printed ${value ?? 'no result'}\n${this.#stderr}`)
  }

  async #killIfSilent<T>(output: Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), silenceMsMax)
    try {
      return await output
    } finally {
      clearTimeout(timer)
    }
  }
}
