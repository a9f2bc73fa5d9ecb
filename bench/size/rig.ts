// Runs nodes and commands of the built package in one folder, and measures what an operation costs all of them.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../test/support/programs.ts'
import { cli } from '../e2e/deployment.ts'
import { read, timeMs } from '../e2e/servers.ts'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { Report } from '../standalone.ts'

export const secret = 'the-secret-of-this-benchmark-and-nothing-else'
const waitMsMax = 7_200_000

export interface RigNode {
  readonly name: string
  readonly url: string
  /** @param path below /api/v1 */
  post<T>(path: string, body: unknown): Promise<T>
  stop(signal?: NodeJS.Signals): Promise<void>
}

export class Rig implements AsyncDisposable {
  readonly folder: string
  readonly size: number
  /** The nodes to which a load balancer would send requests. */
  readonly ready: Set<RigNode> = new Set()
  /** The module that the nodes serve, and what their environment has besides. */
  app: string = join(import.meta.dirname, 'app.ts')
  env: NodeJS.ProcessEnv = {}
  readonly #report: Report
  readonly #children = new Set<ChildProcessWithoutNullStreams>()

  constructor(folder: string, size: number, report: Report) {
    this.folder = folder
    this.size = size
    this.#report = report
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'passphrase'), secret, { mode: 0o600 })
  }

  async command(...words: string[]): Promise<string> {
    const child = this.#spawn('commands', words)
    const [output] = await Promise.all([text(child.stdout), once(child, 'close')])
    if (child.exitCode !== 0)
      throw new Error(`"troupe ${words[0]}" failed: ${read(join(this.folder, 'commands.log')).slice(-1_000)}`)
    return output.trim()
  }

  /** Resolves once `/readyz` succeeds. */
  async start(name: string, flags: readonly string[]): Promise<RigNode> {
    const address = `127.0.0.1:${await freePort()}`
    const url = `http://${address}`
    const child = this.#spawn(name, [
      'serve',
      `--app=${this.app}`,
      `--name=${name}`,
      `--http=${address}`,
      ...flags,
    ])
    const node: RigNode = {
      name,
      url,
      async post<T>(path: string, body: unknown) {
        const headers = { authorization: `Bearer ${secret}`, 'content-type': 'application/json' }
        const response = await fetch(`${url}/api/v1${path}`, {
          method: 'POST',
          headers,
          body: JSON.stringify(body),
        })
        if (!response.ok) throw new Error(await response.text())
        return (await response.json()) as T
      },
      stop: async (signal = 'SIGTERM') => {
        this.ready.delete(node)
        child.kill(signal)
        await once(child, 'close')
      },
    }
    await until(async () => !this.#children.has(child) || (await fetch(`${url}/readyz`)).ok)
    if (!this.#children.has(child))
      throw new Error(`${name} has ended: ${read(join(this.folder, `${name}.log`)).slice(-1_000)}`)
    this.ready.add(node)
    return node
  }

  /** Memory is the most that one process had, without mapped files. PostgreSQL's own work is not counted. */
  async measure<T>(operation: string, work: () => Promise<T>): Promise<T> {
    const [beganMs, cpuMs] = [performance.now(), this.#cpuMs()]
    let peakKiB = 0
    using _ = setInterval(() => {
      for (const { pid } of this.#children)
        peakKiB = Math.max(peakKiB, Number(/RssAnon:\s+(\d+)/.exec(read(`/proc/${pid}/status`))?.[1] ?? 0))
    }, 200)
    const result = await work()
    this.report(operation, (performance.now() - beganMs) / 1_000, 's')
    this.report(`${operation}, CPU`, (this.#cpuMs() - cpuMs) / 1_000, 's')
    this.report(`${operation}, memory`, peakKiB / 1_024, 'MiB')
    return result
  }

  report(metric: string, value: number, unit: string): void {
    this.#report({ peer: this.size.toLocaleString('en'), metric, value, unit })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#children) child.kill('SIGKILL')
    await Promise.all(Array.from(this.#children, (child) => once(child, 'close')))
  }

  #cpuMs(): number {
    const ofEnded = timeMs('/proc/self/stat', 4) - timeMs('/proc/self/stat', 2)
    return this.#children.values().reduce((sum, { pid }) => sum + timeMs(`/proc/${pid}/stat`, 4), ofEnded)
  }

  #spawn(name: string, words: readonly string[]): ChildProcessWithoutNullStreams {
    const secrets = {
      TROUPE_ADMIN_TOKEN: secret,
      TROUPE_CLUSTER_SECRET: secret,
      TROUPE_PASSPHRASE_FILE: 'passphrase',
    }
    const child = spawn(process.execPath, [cli, ...words], {
      cwd: this.folder,
      env: { ...process.env, ...this.env, ...secrets, TROUPE_LOG: 'info' },
    })
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => appendFileSync(join(this.folder, `${name}.log`), chunk))
    this.#children.add(child.on('close', () => this.#children.delete(child)))
    return child
  }
}

/** An attempt that throws counts as false. */
export async function until(isSo: () => Promise<boolean>, everyMs: number = 200): Promise<void> {
  for (const lastMs = Date.now() + waitMsMax; Date.now() < lastMs; await sleep(everyMs))
    if (await isSo().catch(() => false)) return
  throw new Error(`Timed out waiting for ${String(isSo)}`)
}
