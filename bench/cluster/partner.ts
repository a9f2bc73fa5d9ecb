// A benchmark subprocess. It is killed when this process exits, even if it is paused.
import { fileURLToPath } from 'node:url'
import { dirname } from 'node:path'
import { enableCompileCache, getCompileCacheDir } from 'node:module'
import { spawn } from 'node:child_process'
import type { ChildProcess, Serializable } from 'node:child_process'

/** The entry file in this folder, and its input. */
export interface PartnerOptions {
  readonly entry:
    | 'bare-entry'
    | 'node-entry'
    | 'inside-entry'
    | 'start-entry'
    | 'load-entry'
    | 'hundred-entry'
  readonly input: Serializable
  /** Resolves `troupe` to the built package instead of the sources. */
  readonly isBuilt?: boolean
  /** Runs in a new network namespace. Requires root. */
  readonly isApart?: boolean
  /** Called before the input is sent. The pid also identifies the namespace. */
  readonly prepared?: (pid: number) => void
}

const living = new Set<ChildProcess>()
process.once('exit', () => {
  for (const child of living) child.kill('SIGKILL')
})

export class Partner implements AsyncDisposable {
  readonly pid: number
  readonly #child: ChildProcess
  readonly #ended: Promise<void>
  readonly #entry: string

  private constructor(child: ChildProcess, entry: string) {
    this.#child = child
    this.#entry = entry
    this.pid = child.pid ?? 0
    living.add(child)
    this.#ended = new Promise((resolve) => {
      child.once('exit', () => {
        living.delete(child)
        resolve()
      })
    })
  }

  static async start(options: PartnerOptions): Promise<Partner> {
    const { entry, input, isBuilt = false, isApart = false, prepared } = options
    const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
    const file = fileURLToPath(new URL(`./${entry}.${extension}`, import.meta.url))
    const words = [process.execPath, ...(isBuilt ? [] : process.execArgv), file]
    const [program = '', ...rest] = isApart ? ['unshare', '--net', ...words] : words
    const child = spawn(program, rest, {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
      // Cache compilation so that stripping the entry's types is not measured.
      env: isBuilt ? { ...process.env, NODE_COMPILE_CACHE: cacheFolder() } : process.env,
    })
    const partner = new Partner(child, entry)
    // Wait until the child is listening.
    await partner.next()
    prepared?.(partner.pid)
    child.send(input)
    return partner
  }

  /** The child's next message. @throws if it exits first */
  async next<T>(): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const onExit = (code: number | null, signal: string | null): void =>
      reject(new Error(`${this.#entry} ended with ${code ?? signal ?? 'nothing'}`))
    // Entries respond to requests in order.
    const onMessage = (message: Serializable): void => resolve(message as T)
    this.#child.once('exit', onExit)
    this.#child.once('message', onMessage)
    try {
      return await promise
    } finally {
      this.#child.off('exit', onExit)
      this.#child.off('message', onMessage)
    }
  }

  send(order: Serializable): void {
    this.#child.send(order)
  }

  async order<T>(order: Serializable): Promise<T> {
    const answer = this.next<T>()
    this.#child.send(order)
    return await answer
  }

  stop(): void {
    this.#child.kill('SIGSTOP')
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#ended
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
  }
}

/** The parent of the per-version compile cache folders. */
function cacheFolder(): string | undefined {
  enableCompileCache()
  const folder = getCompileCacheDir()
  return folder === undefined ? undefined : dirname(folder)
}
