// A benchmark subprocess. It is killed when this process exits, even if it is paused.
import { fileURLToPath } from 'node:url'
import { dirname } from 'node:path'
import { enableCompileCache, getCompileCacheDir } from 'node:module'
import { spawn } from 'node:child_process'
import type { ChildProcess, Serializable } from 'node:child_process'

/** The entry file in this folder, and its input. */
export interface SubprocessOptions {
  readonly entry: 'bare-entry' | 'node-entry' | 'netns-entry' | 'start-entry' | 'load-entry' | 'hundred-entry'
  readonly input: Serializable
  /** Resolves `troupe` to the built package instead of the sources. */
  readonly isBuilt?: boolean
  /** Runs in a new network namespace. Requires root. */
  readonly hasOwnNetns?: boolean
  /** Called before the input is sent. The pid also identifies the namespace. */
  readonly prepared?: (pid: number) => void
}

const running = new Set<ChildProcess>()
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

export class Subprocess implements AsyncDisposable {
  readonly pid: number
  readonly #child: ChildProcess
  readonly #ended: Promise<void>
  readonly #entry: string

  private constructor(child: ChildProcess, entry: string) {
    this.#child = child
    this.#entry = entry
    this.pid = child.pid ?? 0
    running.add(child)
    this.#ended = new Promise((resolve) => {
      child.once('exit', () => {
        running.delete(child)
        resolve()
      })
    })
  }

  static async start(options: SubprocessOptions): Promise<Subprocess> {
    const { entry, input, isBuilt = false, hasOwnNetns = false, prepared } = options
    const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
    const file = fileURLToPath(new URL(`./${entry}.${extension}`, import.meta.url))
    const words = [process.execPath, ...(isBuilt ? [] : process.execArgv), file]
    const [program = '', ...rest] = hasOwnNetns ? ['unshare', '--net', ...words] : words
    const child = spawn(program, rest, {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
      // Cache compilation so that stripping the entry's types is not measured.
      env: isBuilt ? { ...process.env, NODE_COMPILE_CACHE: cacheFolder() } : process.env,
    })
    const subprocess = new Subprocess(child, entry)
    // Wait until the child is listening.
    await subprocess.next()
    prepared?.(subprocess.pid)
    child.send(input)
    return subprocess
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

  send(request: Serializable): void {
    this.#child.send(request)
  }

  async request<T>(request: Serializable): Promise<T> {
    const answer = this.next<T>()
    this.#child.send(request)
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
