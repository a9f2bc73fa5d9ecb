// Runs `troupe serve --store` processes. Every start gets an empty data folder.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalProcess } from '../../../../node/cluster/local/local-process.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { secret } from './servers.ts'

const adminToken = 'test-administrator-token'

export class Services {
  readonly output: string[] = []
  readonly #folder = mkdtempSync(join(tmpdir(), 'troupe-store-'))
  readonly #processes = new Map<string, LocalProcess>()
  readonly #urls = new Map<string, string>()
  readonly #args: readonly string[]

  constructor(store: string, args: readonly string[] = ['--threads=0']) {
    this.#args = [`--store=${store}`, `--app=${join(import.meta.dirname, 'lists-app.ts')}`, ...args]
  }

  async start(...names: string[]) {
    await Promise.all(names.map((name) => this.#start(name)))
  }

  /** Sends SIGKILL and deletes the data folders. */
  async destroy(...names: string[]) {
    await Promise.all(names.map((name) => this.#processes.get(name)!.kill()))
    for (const name of names) {
      this.#urls.delete(name)
      rmSync(join(this.#folder, name), { recursive: true, force: true })
    }
  }

  process(name: string) {
    return this.#processes.get(name)!
  }

  async call(name: string, command: string, input: object = {}, token = adminToken): Promise<any> {
    const url = this.#urls.get(name)
    if (url === undefined) throw new Error(`${name} is not running`)
    const response = await fetch(`${url}/api/v1/commands/${command.replaceAll(' ', '/')}`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify(input),
      signal: AbortSignal.timeout(30_000),
    })
    if (!response.ok) throw new Error(`${name}: ${await response.text()}`)
    return await response.json()
  }

  async ask(name: string, path: string, message: string, value?: unknown) {
    return (await this.call(name, 'list ask', { path, message, payload: { value } })).reply
  }

  async [Symbol.asyncDispose]() {
    await this.destroy(...this.#processes.keys())
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #start(name: string) {
    const data = join(this.#folder, name)
    const child = new LocalProcess({
      name,
      words: [
        'serve',
        `--name=${name}`,
        `--data=${data}`,
        ...(this.#args.some((word) => word.startsWith('--http=')) ? [] : ['--http=127.0.0.1:0']),
        '--log-level=info',
        ...this.#args,
      ],
      clock: new SystemClock(),
      env: { ...process.env, TROUPE_CLUSTER_SECRET: secret, TROUPE_ADMIN_TOKEN: adminToken },
      heard: (_, line) => void this.output.push(`${name}: ${line.slice(0, 400)}`),
      ended() {},
    })
    this.#processes.set(name, child)
    await child.up()
    this.#urls.set(name, JSON.parse(readFileSync(join(data, 'service.json'), 'utf8')).url)
  }
}
