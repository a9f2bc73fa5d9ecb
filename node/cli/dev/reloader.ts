// Replaces the running version of an app, and keeps it if the new one does not load or start.
import { Fault } from '../../../runtime/faults/fault.ts'
import { Version } from './version.ts'
import type { FileWatcher } from './file-watcher.ts'
import type { ForwardingPort } from '../../server/http/forwarding-port.ts'
import type { DevSession, Started } from './protocol.ts'

export interface ReloaderDeps {
  readonly session: DevSession
  readonly port: ForwardingPort
  readonly watcher: FileWatcher
  /** Reports a failure that is not the outcome of a reload. */
  warn(fault: Fault): void
}

export class Reloader {
  readonly #deps: ReloaderDeps
  /** Has imported Troupe but not the app, which takes most of the time out of a reload. */
  #standby: Version | undefined
  #current: { readonly version: Version; readonly started: Started } | undefined

  constructor(deps: ReloaderDeps) {
    this.#deps = deps
  }

  get isRunning(): boolean {
    return this.#current !== undefined
  }

  /**
   * Calls must not overlap.
   * @param outdated abandons a version that is still loading; the result is then undefined
   * @throws {Fault} why the new version does not run
   */
  async reload(outdated: Promise<unknown>): Promise<Started | undefined> {
    const { session, watcher, port } = this.#deps
    const next = this.#standby ?? new Version(watcher)
    try {
      const isLoaded = await Promise.race([next.load(session).then(() => true), outdated.then(() => false)])
      if (isLoaded) return await this.#switchTo(next)
      await next.kill()
      return undefined
    } catch (error) {
      await next.kill()
      if (!this.isRunning) port.refuse(faultOf(error))
      throw error
    } finally {
      this.#standby = new Version(watcher)
    }
  }

  async close(): Promise<void> {
    await this.#standby?.kill()
    await (await this.#stopCurrent())?.kill()
  }

  async #switchTo(next: Version): Promise<Started> {
    const previous = await this.#stopCurrent()
    try {
      const started = await this.#start(next)
      await previous?.kill()
      return started
    } catch (error) {
      await next.kill()
      if (previous !== undefined)
        await this.#start(previous).catch((again: unknown) => this.#discard(previous, again))
      throw error
    }
  }

  async #start(version: Version): Promise<Started> {
    const { port, warn } = this.#deps
    const current = { version, started: await version.start() }
    this.#current = current
    port.serve((socket) => version.accept(socket))
    void version.exited.then((fault) => {
      if (this.#current !== current) return
      this.#current = undefined
      port.refuse(fault)
      warn(fault)
    })
    return current.started
  }

  /** Returns the stopped version if it can be started again. */
  async #stopCurrent(): Promise<Version | undefined> {
    const current = this.#current
    this.#current = undefined
    this.#deps.port.hold()
    if (current === undefined) return undefined
    try {
      // A process at a breakpoint cannot stop by itself. The next version recovers its data as after a crash.
      const isPaused = current.started.isInspected && !(await current.version.responds())
      if (!isPaused) await current.version.stop()
      if (!isPaused && !current.started.hasThreads) return current.version
      await current.version.kill()
    } catch (error) {
      await this.#discard(current.version, error)
    }
    return undefined
  }

  async #discard(version: Version, error: unknown): Promise<void> {
    this.#deps.warn(faultOf(error))
    await version.kill()
  }
}

export function faultOf(error: unknown): Fault {
  return Fault.wrap(error, 'start-failed', 'Cannot start the app')
}
