// Line editing for a terminal: cursor keys, history, completion, type-ahead and cancellation.
import { plainText } from '../data/format.ts'

export interface LineContext {
  /** Prints lines above the prompt. A missing final newline is added. */
  readonly write: (text: string) => void
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal
  readonly columns: number
  /** Lets this key end the running line too. */
  readonly quitOn: (key: string) => void
}

interface Completions {
  readonly candidates: readonly string[]
  /** The end of the line that a candidate replaces. */
  readonly word: string
}

export interface LineHandlers {
  readonly prompt?: string
  readonly onLine: (line: string, context: LineContext) => unknown
  readonly complete?: (line: string) => Completions | Promise<Completions>
}

interface Screen {
  readonly cols: number
  write(text: string): void
}

const escape = '\u001B'
const clearLine = `\r${escape}[K`
const keyPattern = new RegExp(`${escape}[[O][\\d;]*[A-Z~]|.`, 'gsu')
const keyNames: Readonly<Record<string, string>> = {
  '\r': 'enter',
  '\t': 'tab',
  '\u007F': 'backspace',
  '\u0001': 'home',
  '\u0003': 'cancel',
  '\u0005': 'end',
  '\u000C': 'clear',
  '\u0015': 'erase',
  '\u001B[A': 'up',
  '\u001B[B': 'down',
  '\u001B[C': 'right',
  '\u001B[D': 'left',
  '\u001B[H': 'home',
  '\u001B[F': 'end',
  '\u001B[3~': 'delete',
}

export class LineEditor {
  readonly #screen: Screen
  readonly #handlers: () => LineHandlers
  readonly #history: string[] = []
  #historyIndex = 0
  /** The characters before and after the cursor. */
  #before: string[] = []
  #after: string[] = []
  #typedAhead: string[] = []
  #running: AbortController | undefined
  #quitKey: string | undefined

  constructor(screen: Screen, handlers: () => LineHandlers) {
    this.#screen = screen
    this.#handlers = handlers
  }

  get line(): string {
    return [...this.#before, ...this.#after].join('')
  }

  get #prompt(): string {
    return this.#handlers().prompt ?? '> '
  }

  readonly write = (text: string): void => {
    this.#screen.write(`${clearLine}${text}${text.endsWith('\n') ? '' : '\n'}`)
    this.draw()
  }

  input(data: string): void {
    for (const key of data.match(keyPattern) ?? []) {
      if (this.#running === undefined) this.#press(key)
      else if (keyNames[key] === 'cancel' || key === this.#quitKey) this.cancel()
      else this.#typedAhead.push(key)
    }
    this.draw()
  }

  cancel(): void {
    this.#typedAhead = []
    this.#running?.abort()
  }

  /** A long line scrolls sideways with wrapping off, so that redrawing touches one row only. */
  draw(): void {
    if (this.#running !== undefined) return
    const room = Math.max(1, this.#screen.cols - this.#prompt.length - 2)
    const left = `${escape}[1;35m${this.#prompt}${escape}[0m${this.#before.slice(-room).join('')}`
    this.#screen.write(`${clearLine}${escape}[?7l${left}${this.#after.join('')}\r${left}${escape}[?7h`)
  }

  #press(key: string): void {
    switch (keyNames[key]) {
      case 'enter':
        return this.#submit()
      case 'tab':
        return void this.#run(() => this.#complete())
      case 'backspace':
        return void this.#before.pop()
      case 'delete':
        return void this.#after.shift()
      case 'left':
        return void this.#after.unshift(...this.#before.splice(-1))
      case 'right':
        return void this.#before.push(...this.#after.splice(0, 1))
      case 'home':
        return void this.#after.unshift(...this.#before.splice(0))
      case 'end':
        return this.#setLine(this.line)
      case 'up':
        return this.#recall(-1)
      case 'down':
        return this.#recall(1)
      case 'cancel':
      case 'erase':
        return this.#setLine('')
      case 'clear':
        return this.#screen.write(`${escape}[2J${escape}[H`)
      default:
        if (!/\p{Cc}/u.test(key)) this.#before.push(key)
    }
  }

  #setLine(line: string): void {
    this.#before = Array.from(line)
    this.#after = []
  }

  #recall(step: number): void {
    this.#historyIndex = Math.max(0, Math.min(this.#history.length, this.#historyIndex + step))
    this.#setLine(this.#history[this.#historyIndex] ?? '')
  }

  #submit(): void {
    const { line, write } = this
    this.#setLine('')
    this.draw()
    this.#screen.write(`${line}\n`)
    if (line.trim() === '') return
    if (this.#history.at(-1) !== line) this.#history.push(line)
    this.#historyIndex = this.#history.length
    const quitOn = (key: string): void => void (this.#quitKey = key)
    void this.#run((signal) =>
      this.#handlers().onLine(line, { write, signal, quitOn, columns: this.#screen.cols }),
    )
  }

  async #complete(): Promise<void> {
    const start = this.#before.join('')
    const { candidates = [], word = '' } = (await this.#handlers().complete?.(start)) ?? {}
    let [common] = candidates
    if (common === undefined) return
    for (const candidate of candidates) while (!candidate.startsWith(common)) common = common.slice(0, -1)
    if (candidates.length > 1) this.write(plainText(candidates.join('  ')))
    else if (!/[ /]$/.test(common)) common += ' '
    if (common.length >= word.length)
      this.#before = Array.from(start.slice(0, start.length - word.length) + plainText(common))
  }

  async #run(task: (signal: AbortSignal) => unknown): Promise<void> {
    this.#running = new AbortController()
    this.#quitKey = undefined
    const { signal } = this.#running
    try {
      await task(signal)
    } catch (error) {
      const { message, hint = '' } = error as Error & { hint?: string }
      if (!signal.aborted) this.write(`${escape}[31m${plainText(message)}${escape}[0m\n${plainText(hint)}`)
    }
    if (signal.aborted) this.write('^C')
    this.#running = undefined
    this.input(this.#typedAhead.splice(0).join(''))
  }
}
