// Starts `node-entry.ts` in a child process and calls it.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { packageNodeArgs } from '../../../support/programs.ts'
import type { ChildProcess } from 'node:child_process'

export class NodeProcess {
  stderr = ''
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  readonly #calls: PromiseWithResolvers<any>[] = []

  constructor(options: object, entry = `${import.meta.dirname}/node-entry.ts`) {
    this.#child = fork(entry, [JSON.stringify(options)], {
      execArgv: [...packageNodeArgs],
      env: { ...process.env, TROUPE_LOG: 'warn' },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    })
    this.#child.stderr!.on('data', (text) => (this.stderr += text))
    this.#child.on('message', ({ id, value, error }: any) => {
      if (error === undefined) this.#calls[id]!.resolve(value)
      else this.#calls[id]!.reject(new Error(error))
    })
    this.#exited = once(this.#child, 'exit')
    this.#child.on('exit', () => {
      for (const call of this.#calls) call.reject(new Error(`The node exited: ${this.stderr}`))
    })
  }

  call(method: string, ...args: unknown[]): Promise<any> {
    const call = Promise.withResolvers<any>()
    this.#child.send({ id: this.#calls.push(call) - 1, method, args }, (error) => {
      if (error !== null) call.reject(error)
    })
    return call.promise
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#exited
  }
}
