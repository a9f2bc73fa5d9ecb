// The interactive prompt: line editing, completion, history and interrupts.
import { createInterface } from 'node:readline'
import { Notifications } from './notifications.ts'
import { completion } from '../parser/completion.ts'
import { Echo } from './echo.ts'
import { redrawnLine } from './redrawn-line.ts'
import { terminalScreen } from './terminal-screen.ts'
import type { Interface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Console } from './console.ts'
import type { History } from './history.ts'
import type { ExitCode } from './outcome.ts'
import type { Output, RedrawnLine, Screen } from '../../commands/framework/format/output.ts'
import type { Style } from '../../commands/framework/format/style.ts'

/** A second Ctrl-C within this time exits. */
export const leaveMsMax = 2_000
/** Lines that the arrow keys go back. */
const recalledMax = 1_000

export type TerminalOutput = Writable & { readonly columns?: number; readonly rows?: number }

export interface TerminalDeps {
  readonly input: Readable
  readonly output: TerminalOutput
  readonly clock: Clock
  readonly style: Style
}

/** Made before its console, which writes to it; opened once. */
export class Terminal implements Output {
  readonly #deps: TerminalDeps
  readonly #echo: Echo
  readonly #lines: string[] = []
  readonly #ended: PromiseWithResolvers<ExitCode> = Promise.withResolvers()
  #readline: Interface | undefined = undefined
  #console: Console | undefined = undefined
  #history: History | undefined = undefined
  #notifications: Notifications | undefined = undefined
  #interruptedMs = -Infinity
  #isAtPrompt = false
  #isWorking = false
  #line: RedrawnLine | undefined = undefined
  /** The pending confirmation, shown instead of the prompt. */
  #question: { readonly text: string; answer(line: string): void } | undefined = undefined

  constructor(deps: TerminalDeps) {
    this.#deps = deps
    this.#echo = new Echo(deps.output)
  }

  /** Output that arrives while the user is typing appears above the input line. */
  write(text: string): void {
    const { output, style } = this.#deps
    if (!this.#isAtPrompt) {
      this.#line?.clear()
      output.write(`${text}\n`)
      return
    }
    output.write(style.isTerminal ? `\r\u001B[J${text}\n` : `\n${text}\n`)
    this.#renewPrompt()
    this.#readline?.prompt(true)
  }

  notice(text: string): void {
    this.write(text)
  }

  takeScreen(onKey: (key: string) => void): Screen | undefined {
    const { input, output, style } = this.#deps
    if (!style.isTerminal) return undefined
    this.#echo.isMuted = true
    const screen = terminalScreen(output)
    const hear = (_text: unknown, key: { readonly name?: string } | undefined): void => onKey(key?.name ?? '')
    input.on('keypress', hear)
    return {
      show: (text) => screen.show(text),
      restore: () => {
        input.off('keypress', hear)
        // What was typed meanwhile was meant for the screen.
        this.#dropLine()
        this.#lines.length = 0
        this.#echo.isMuted = false
        screen.restore()
      },
    }
  }

  takeLine(): RedrawnLine | undefined {
    const { output, style } = this.#deps
    if (!style.isTerminal) return undefined
    this.#line = redrawnLine(output, () => this.#isAtPrompt)
    return this.#line
  }

  async confirm(question: string, signal: CancelSignal): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const text = `${question} [y/N] `
    this.#question = { text, answer: (line) => resolve(/^\s*y(?:es)?\s*$/i.test(line)) }
    const refuse = (): void => {
      this.#dropLine()
      resolve(false)
    }
    signal.addEventListener('abort', refuse, { once: true })
    this.#isAtPrompt = true
    this.#renewPrompt()
    this.#readline?.prompt()
    try {
      return await promise
    } finally {
      this.#isAtPrompt = false
      this.#question = undefined
      signal.removeEventListener('abort', refuse)
    }
  }

  /** Runs the read-eval loop and returns the exit code. */
  async open(console: Console, history: History): Promise<ExitCode> {
    this.#console = console
    this.#history = history
    const { input, output, style } = this.#deps
    const readline = createInterface({
      input,
      output: this.#echo,
      terminal: true,
      prompt: promptOf(console, style),
      history: await history.load(),
      historySize: recalledMax,
      removeHistoryDuplicates: true,
      completer: (line: string, answer: CompleterAnswer) => this.#complete(line, answer),
    })
    this.#readline = readline
    if (console.remote === undefined)
      this.#notifications = new Notifications(console.node, style, (text) => this.notice(text))
    output.on('resize', this.#resized)
    readline.on('line', (line) => this.#onLine(line))
    readline.on('SIGINT', () => this.interrupt())
    readline.on('close', () => this.leave(0))
    this.#prompt()
    const code = await this.#ended.promise
    output.off('resize', this.#resized)
    this.#notifications?.close()
    await history.close()
    return code
  }

  /** Ctrl-C cancels the command or clears the line; a second one exits. */
  interrupt(): void {
    const { clock, style } = this.#deps
    const isSecond = clock.now() - this.#interruptedMs <= leaveMsMax
    this.#interruptedMs = clock.now()
    if (isSecond) {
      this.leave(130)
      return
    }
    this.#lines.length = 0
    const wasRunning = this.#console?.cancel() ?? false
    if (this.#isWorking) return
    this.#dropLine()
    if (!wasRunning) this.notice(style.paint('faint', 'Press Ctrl-C again to exit.'))
  }

  /** Empties the line that is typed. */
  #dropLine(): void {
    this.#readline?.write(null, { ctrl: true, name: 'e' })
    this.#readline?.write(null, { ctrl: true, name: 'u' })
  }

  /** Stops reading and restores the terminal. */
  leave(code: ExitCode): void {
    this.#isAtPrompt = false
    this.#isWorking = true
    this.#console?.cancel()
    this.#ended.resolve(code)
    this.#readline?.close()
  }

  readonly #resized = (): void => {
    const { output, style } = this.#deps
    if (output.columns !== undefined) style.columns = output.columns
  }

  #onLine(line: string): void {
    if (this.#question !== undefined) {
      this.#question.answer(line)
      return
    }
    this.#lines.push(line)
    if (!this.#isWorking) void this.#work()
  }

  /** Runs what was typed or pasted, one line after the other. */
  async #work(): Promise<void> {
    this.#isWorking = true
    this.#isAtPrompt = false
    this.#notifications?.hold()
    for (let line = this.#lines.shift(); line !== undefined; line = this.#lines.shift()) {
      if (!mayHoldSecret(line, this.#console)) this.#history?.add(line)
      await this.#console?.execute(line)
      if (this.#console?.isLeaving === true) {
        this.leave(0)
        return
      }
    }
    this.#isWorking = false
    this.#prompt()
  }

  #prompt(): void {
    this.#notifications?.release()
    this.#isAtPrompt = true
    this.#renewPrompt()
    this.#readline?.prompt()
  }

  /** The node's frozen state may have changed. */
  #renewPrompt(): void {
    if (this.#console !== undefined)
      this.#readline?.setPrompt(this.#question?.text ?? promptOf(this.#console, this.#deps.style))
  }

  #complete(line: string, answer: CompleterAnswer): void {
    const console = this.#console
    if (console === undefined) return
    void (console.remote?.complete(line) ?? completion(line, console)).then(({ word, offers }) => {
      const [only] = offers
      const isWhole = offers.length === 1 && only !== undefined && !only.endsWith('/')
      answer(null, [isWhole ? [`${only} `] : [...offers], word])
    })
  }
}

/** The node name, marked if the node is frozen. */
function promptOf(console: Console, style: Style): string {
  if (console.remote !== undefined) return `${style.paint('strong', style.safe(console.remote.name))}> `
  const { name, cluster } = console.node
  const isFrozen = cluster?.isFrozen === true
  const mark = isFrozen ? ` ${style.paint('warning', `${style.characters.status.suspended} frozen`)}` : ''
  return `${style.paint('strong', name)}${mark}> `
}

/** Such lines stay out of the history file. */
function mayHoldSecret(line: string, console: Console | undefined): boolean {
  const words = `${line.trim().split(/\s+/, 3).join(' ')} `
  const called = console?.commands.filter(({ name }) => words.startsWith(`${name} `)) ?? []
  return called.some(({ parameters }) => Object.values(parameters).some(({ isSecret }) => isSecret === true))
}

type CompleterAnswer = (error: null, result: [string[], string]) => void
