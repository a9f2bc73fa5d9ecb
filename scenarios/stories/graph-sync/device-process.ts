// Starts, calls and kills a device. Devices share no cluster, so they are not nodes of the stage.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { extname, join } from 'node:path'
import { connect } from 'troupe/client'
import type { ChildProcess } from 'node:child_process'

const entry = new URL(`./device-entry${extname(new URL(import.meta.url).pathname)}`, import.meta.url)

export class DeviceProcess {
  readonly name: string
  readonly #folder: string
  #child: ChildProcess | undefined
  #exited: Promise<unknown> | undefined
  #client: ReturnType<typeof connect> | undefined

  constructor(name: string, folder: string) {
    this.name = name
    this.#folder = folder
  }

  async start(): Promise<void> {
    const execArgv = entry.pathname.endsWith('.ts') ? ['--conditions=troupe-source'] : []
    this.#child = fork(entry, [this.name, join(this.#folder, this.name)], {
      execArgv,
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    this.#exited = once(this.#child, 'exit')
    const [service] = (await Promise.race([once(this.#child, 'message'), this.#exited.then(() => [])])) as {
      url: string
      token: string
    }[]
    if (service === undefined) throw new Error(`The device ${this.name} did not start`)
    this.#client = connect(service.url, { token: service.token, connectTimeoutMs: 60_000 })
  }

  async call<T>(command: string, input: object = {}): Promise<T> {
    return (await this.#client?.call(`graph ${command}`, { ...input })) as T
  }

  async kill(): Promise<void> {
    this.#child?.kill('SIGKILL')
    this.#client?.close()
    await this.#exited
  }
}
