// The parent's handle on the process of one version of the app.
import { fork } from 'node:child_process'
import { Fault } from '../../../runtime/faults/fault.ts'
import { withoutInspect } from './debug-address.ts'
import { Programs } from '../../platform/resources/orphaned-programs.ts'
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'
import type { FileWatcher } from './file-watcher.ts'
import type { DevSession, Report, Request, Started } from './protocol.ts'

/** How long an app may take to load or to start under `troupe dev`. */
export const devStartMsMax = 60_000
/** How long `troupe dev` waits for the previous version to stop before it kills it. */
export const devStopMsMax = 15_000
/** A process with an open inspector that does not respond for this long is taken to be at a breakpoint. */
const pausedAfterMs = 2_000

const entry = new URL(`./version-entry.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`, import.meta.url)

export class Version {
  /** Resolves with the cause once the process has exited. */
  readonly exited: Promise<Fault>
  readonly #child: ChildProcess
  #pending: PromiseWithResolvers<Started | undefined> | undefined

  constructor(watcher: FileWatcher) {
    const execArgv = process.execArgv.filter((option) => !option.startsWith('--inspect'))
    const env = { ...process.env, NODE_OPTIONS: withoutInspect(process.env['NODE_OPTIONS'] ?? '') }
    this.#child = fork(entry, { execArgv, env, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    const programs = new Programs()
    this.#child.on('exit', () => programs.killAll())
    this.#child.on('message', (report: Report) => {
      if (report.type === 'program') programs.note(report.pid, report.isRunning)
      if (report.type === 'file') watcher.add(report.path, report.stamp)
      if (report.type === 'done') this.#pending?.resolve(report.started)
      if (report.type === 'failed') this.#pending?.reject(Fault.from(report.fault))
    })
    this.exited = new Promise((resolve) => {
      this.#child.on('error', (error) => resolve(processFault(`failed: ${error.message}`)))
      this.#child.on('exit', (code, signal) =>
        resolve(processFault(`exited with ${signal ?? `code ${code}`}`)),
      )
    })
  }

  /** @throws {Fault} those of the configuration and of the app's modules */
  async load(session: DevSession): Promise<void> {
    await this.#request({ type: 'load', session }, devStartMsMax)
  }

  /** @throws {Fault} those of `startService` */
  async start(): Promise<Started> {
    return (await this.#request({ type: 'start' }, devStartMsMax)) as Started
  }

  /** Releases the data folder. The process stays, and can start the same code again. */
  async stop(): Promise<void> {
    await this.#request({ type: 'stop' }, devStopMsMax)
  }

  async responds(): Promise<boolean> {
    return await this.#request({ type: 'ping' }, pausedAfterMs).then(
      () => true,
      () => false,
    )
  }

  accept(socket: Socket): void {
    this.#child.send({ type: 'connection' } satisfies Request, socket, (error) => {
      if (error !== null) socket.destroy()
    })
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.exited
  }

  async #request(request: Request, timeoutMs: number): Promise<Started | undefined> {
    const pending = (this.#pending = Promise.withResolvers())
    const timer = setTimeout(
      () => pending.reject(processFault(`did not ${request.type} within ${timeoutMs} ms`)),
      timeoutMs,
    )
    void this.exited.then(pending.reject)
    // A failure to send means that the process has exited.
    this.#child.send(request, () => {})
    try {
      return await pending.promise
    } finally {
      clearTimeout(timer)
    }
  }
}

function processFault(what: string): Fault {
  return new Fault('dev-failed', `The app's process ${what}`, {
    hint: 'Fix the cause, and save a file to start again.',
  })
}
