// Runs one node as a child process that never outlives this process.
import { fileURLToPath } from 'node:url'
import { spawn } from 'node:child_process'
import { Fault } from '../../../runtime/faults/fault.ts'
import { linesOf } from '../../platform/lines.ts'
import { missingMemorySettings } from '../../platform/memory/memory-defaults.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { ChildProcessByStdio } from 'node:child_process'
import type { Socket } from 'node:net'
import type { Readable, Writable } from 'node:stream'

/** How long a node of a local cluster may take to start. */
export const localStartMsMax = 60_000
/** Grace period before SIGKILL. It covers the wait for requests in progress, an app's `stop` hook and the handover. */
export const localEndMsMax = 30_000
/** Lines of stderr retained for fault messages. */
export const localStderrLinesMax = 8
/** Commands that may wait for one node of a local cluster. */
export const localLinesMax = 1_000

export interface LocalProcessOptions {
  readonly name: string
  /** Command-line arguments. */
  readonly words: readonly string[]
  readonly clock: Clock
  readonly env?: Readonly<Record<string, string | undefined>>
  /** Called for each line of output. */
  heard(stream: 'out' | 'err', line: string): void
  /** Called for each message on the IPC channel. */
  messaged?(message: unknown): void
  /** Called when the process exits. */
  ended(): void
}

type Child = ChildProcessByStdio<Writable, Readable, Readable>

export class LocalProcess {
  readonly #options: LocalProcessOptions
  readonly #child: Child
  readonly #up: PromiseWithResolvers<void> = Promise.withResolvers()
  readonly #ended: PromiseWithResolvers<void> = Promise.withResolvers()
  readonly #pending: PromiseWithResolvers<string>[] = []
  readonly #stderrLines: string[] = []
  readonly #startTimeout: Alarm
  #isUp = false
  #isOver = false

  constructor(options: LocalProcessOptions) {
    const { words, env, clock } = options
    this.#options = options
    // A child with an IPC channel cannot restart itself with these settings.
    const memory =
      words[0] === 'serve' ? missingMemorySettings(env ?? process.env, process.execArgv) : undefined
    // A separate process group keeps terminal signals from reaching the child. The child exits when the IPC channel
    // closes, however this process ends.
    this.#child = spawn(process.execPath, [...programArgs(), ...words], {
      stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
      detached: true,
      windowsHide: true,
      env: { ...(env ?? process.env), ...memory },
    }) as Child
    this.#startTimeout = clock.alarm(clock.now() + localStartMsMax, () =>
      this.#fail(`it was not up within ${localStartMsMax / 1_000} s`),
    )
    this.#up.promise.catch(() => undefined)
    this.#listen()
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** The exit code or signal; undefined while running. */
  get end(): string | undefined {
    const { exitCode, signalCode } = this.#child
    return exitCode === null ? (signalCode ?? undefined) : `code ${exitCode}`
  }

  /** Resolves once it is a member of its cluster. @throws {Fault} `local-failed` */
  up(): Promise<void> {
    return this.#up.promise
  }

  /** Resolves once the process has exited and its output is drained. */
  ended(): Promise<void> {
    return this.#ended.promise
  }

  /**
   * Runs a non-streaming console command.
   * @returns its envelope, one line of JSON @throws {Fault} `local-failed`
   */
  run(line: string): Promise<string> {
    const answer = Promise.withResolvers<string>()
    if (this.#isOver) answer.reject(this.#fault('it has exited'))
    else if (this.#pending.length >= localLinesMax)
      answer.reject(this.#fault(`${this.#pending.length} commands are pending`))
    else {
      this.#pending.push(answer)
      this.#child.stdin.write(`${line.replaceAll(/[\r\n]/g, ' ')} --json\n`)
    }
    return answer.promise
  }

  /** A failure shows as the process's end. @param socket the process gets a copy; it must not have been read from */
  send(message: string, socket?: Socket): void {
    this.#child.send(message, socket, { keepOpen: true }, () => {})
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#ended.promise
  }

  /** Asks the node to drain, and sends SIGKILL after the grace period. */
  async stop(graceMs: number = localEndMsMax): Promise<void> {
    const { clock } = this.#options
    const late = clock.alarm(clock.now() + graceMs, () => void this.#child.kill('SIGKILL'))
    // On Windows every signal kills at once. A node also drains when its IPC channel closes.
    if (process.platform !== 'win32') this.#child.kill('SIGTERM')
    else if (this.#child.connected) this.#child.disconnect()
    await this.#ended.promise
    late.cancel()
  }

  #listen(): void {
    const child = this.#child
    // The child may exit with writes pending.
    child.stdin.on('error', () => undefined)
    child.on('message', (message) => {
      if (!this.#isOver) this.#options.messaged?.(message)
      // Under `node --watch`, Node.js sends messages of its own.
      if (message !== 'up') return
      this.#startTimeout.cancel()
      this.#isUp = true
      this.#stderrLines.length = 0
      this.#up.resolve()
    })
    child.on('error', (error) => this.#fail(error.message))
    const heard = Promise.all([
      this.#follow(child.stdout, (line) => this.#onStdout(line)),
      this.#follow(child.stderr, (line) => this.#onStderr(line)),
    ])
    // Node.js emits no `close` after `disconnect()`, and no `exit` after a failed spawn.
    for (const event of ['exit', 'close']) child.on(event, () => void heard.finally(() => this.#end()))
  }

  async #follow(stream: Readable, listener: (line: string) => void): Promise<void> {
    for await (const line of linesOf(stream)) listener(line)
  }

  #onStdout(line: string): void {
    if (line.startsWith('{"schema"')) this.#pending.shift()?.resolve(line)
    this.#options.heard('out', line)
  }

  #onStderr(line: string): void {
    // Keep the first lines during startup and the latest lines afterwards.
    if (this.#stderrLines.length < localStderrLinesMax) this.#stderrLines.push(line)
    else if (this.#isUp) this.#stderrLines.splice(0, localStderrLinesMax, ...this.#stderrLines.slice(1), line)
    this.#options.heard('err', line)
  }

  #fail(how: string): void {
    this.#startTimeout.cancel()
    this.#up.reject(this.#fault(how))
    this.#child.kill('SIGKILL')
  }

  #end(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#fail(`it exited with ${this.end ?? 'nothing'}`)
    for (const answer of this.#pending.splice(0)) answer.reject(this.#fault('it has exited'))
    this.#options.ended()
    this.#ended.resolve()
  }

  #fault(how: string): Fault {
    const stderr = this.#stderrLines.length === 0 ? '' : `; stderr: ${this.#stderrLines.join(' ')}`
    return new Fault('local-failed', `Cannot use the local node "${this.#options.name}": ${how}${stderr}`, {
      hint: 'Check its output, then restart it.',
      details: { name: this.#options.name },
    })
  }
}

/** Node.js arguments that run this program, from source or from the build. */
function programArgs(): string[] {
  const isSource = import.meta.url.endsWith('.ts')
  const program = fileURLToPath(
    new URL(isSource ? '../../../troupe.ts' : '../../../troupe.js', import.meta.url),
  )
  return isSource ? ['--conditions=troupe-source', program] : [program]
}
