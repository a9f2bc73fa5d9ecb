// Executes command lines sequentially on a node and prints their results.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { cancelledFault } from '../../../runtime/time/timeout.ts'
import { faultText } from '../../commands/framework/format/fault-text.ts'
import { matchCommand, matchSynonym } from '../../commands/framework/names.ts'
import { Jobs } from './jobs.ts'
import { faultOf, parseInvocation } from '../parser/invocation.ts'
import { OK } from './outcome.ts'
import { envelopeOf, renderResult, StreamRenderer, viewOf } from './renderer.ts'
import { tokensOf } from '../parser/tokens.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { withResolvedName, actorParameter } from '../../commands/built-in/actors/resolve-name.ts'
import { runOnNode } from '../../commands/framework/dispatch/execute.ts'
import { withEncodedKey, withStoredKey } from '../../commands/built-in/actors/plain-key.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Completion } from '../parser/completion.ts'
import type { Disk, DurableDisk } from '../../../runtime/contracts/disk.ts'
import type { Node } from '../../node.ts'
import type { CommandContext, Shell } from '../../commands/framework/context.ts'
import type { Command } from '../../commands/framework/define.ts'
import type { Invocation } from '../parser/invocation.ts'
import type { ExitCode, Outcome } from './outcome.ts'
import type { Output } from '../../commands/framework/format/output.ts'
import type { Style } from '../../commands/framework/format/style.ts'
import type { Token } from '../parser/tokens.ts'
import type { Call } from './renderer.ts'

/** Maximum script nesting depth. */
export const scriptDepthMax = 16

/** Takes the place of the node when the commands run elsewhere. */
export interface RemoteTarget {
  readonly name: string
  readonly clock: Clock
  complete(line: string): Promise<Completion>
}

export interface ConsoleDeps {
  /** Either `node` or `remote` is given. */
  readonly node?: Node
  readonly remote?: RemoteTarget
  readonly disk: Disk
  readonly durableDisk: DurableDisk
  /** A function, if loading an app can add commands. */
  readonly commands: readonly Command[] | (() => readonly Command[])
  readonly style: Style
  readonly output: Output
  /** Print every result as a JSON envelope. */
  readonly isJson?: boolean
}

/** Runs one line at a time; callers must await each line. */
export class Console implements Shell {
  readonly remote: RemoteTarget | undefined
  readonly disk: Disk
  readonly style: Style
  readonly #durableDisk: DurableDisk
  readonly #node: Node | undefined
  readonly #clock: Clock
  readonly #commands: ConsoleDeps['commands']
  readonly #output: Output
  readonly #isJson: boolean
  readonly #jobs = new Jobs()
  #running: AbortController | undefined = undefined
  #scriptDepth = 0
  /** Whether the current line prints JSON. Script lines inherit this. */
  #isJsonNow = false
  #isLeaving = false

  constructor({ node, remote, disk, durableDisk, commands, style, output, isJson }: ConsoleDeps) {
    this.#node = node
    this.remote = remote
    this.#clock = remote?.clock ?? this.node.runtime.host.clock
    this.disk = disk
    this.#durableDisk = durableDisk
    this.#commands = commands
    this.style = style
    this.#output = output
    this.#isJson = isJson ?? false
  }

  get node(): Node {
    invariant(this.#node !== undefined, 'A remote console has no node')
    return this.#node
  }

  get commands(): readonly Command[] {
    return typeof this.#commands === 'function' ? this.#commands() : this.#commands
  }

  /** Whether `exit` was run: no further line is wanted. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  leave(): void {
    this.#isLeaving = true
  }

  /**
   * Cancels the foreground command, or else the background jobs, and returns whether there were any. Nothing is
   * undone.
   */
  cancel(): boolean {
    if (this.#running === undefined) return this.#jobs.cancel()
    this.#running.abort()
    return true
  }

  /** Stops the background jobs. */
  close(): Promise<void> {
    return this.#jobs.close()
  }

  /** Runs a line or a list of tokens and prints the result or fault. Never throws. */
  async execute(line: string | readonly Token[]): Promise<Outcome> {
    const controller = new AbortController()
    this.#running = controller
    this.#isJsonNow = this.#isJson
    try {
      const outcome = await this.#perform(line, controller.signal)
      if (outcome.fault !== undefined) this.#showFault(outcome.fault, line)
      return outcome
    } finally {
      this.#running = undefined
    }
  }

  /**
   * Runs a script and returns the number of commands executed.
   * @throws {ScriptFailed} at the first line that fails
   */
  async runScript(file: string, lines: readonly string[], signal: AbortSignal): Promise<number> {
    if (this.#scriptDepth >= scriptDepthMax) {
      throw new Fault(
        'script-too-deep',
        `Cannot run "${escapeText(file, 300)}": scripts are nested more than ${scriptDepthMax} deep`,
        {
          hint: 'Check for scripts that run each other recursively.',
        },
      )
    }
    this.#scriptDepth++
    try {
      return await this.#runLines(file, lines, signal)
    } finally {
      this.#scriptDepth--
    }
  }

  async #runLines(file: string, lines: readonly string[], signal: AbortSignal): Promise<number> {
    const isJson = this.#isJsonNow
    let count = 0
    for (const [index, line] of lines.entries()) {
      if (this.#isLeaving || signal.aborted) break
      if (/^\s*(?:#|$)/.test(line)) continue
      this.#isJsonNow = isJson
      const outcome = await this.#perform(line, signal)
      count++
      if (outcome.code !== 0) throw new ScriptFailed(`${escapeText(file, 300)}:${index + 1}`, outcome)
    }
    return count
  }

  /** Runs a line and shows its answer, not its fault. */
  async #perform(line: string | readonly Token[], signal: AbortSignal): Promise<Outcome> {
    let isParsed = false
    try {
      const order = await parseInvocation(this.commands, typeof line === 'string' ? tokensOf(line) : line)
      if (order === undefined) return OK
      isParsed = true
      return await this.#show(order, signal)
    } catch (error) {
      if (error instanceof ScriptFailed) return error.outcome
      const fault = faultOf(error, commandName(this.commands, line))
      return { code: exitCodeOf(fault, isParsed), fault }
    }
  }

  async #show({ command, input, isJson, isBackground }: Invocation, signal: AbortSignal): Promise<Outcome> {
    const view = await viewOf(command)
    // Script lines inherit `--json` from the enclosing `run`.
    this.#isJsonNow ||= isJson
    const stage = {
      clock: this.#clock,
      style: this.style,
      output: this.#output,
      isJson: this.#isJsonNow,
      isBackground,
    }
    const decoding = command.runsIn === 'console' ? undefined : withStoredKey(this.node, input)
    if (decoding !== undefined) input = await decoding
    if (command.runsIn !== 'console' && actorParameter(command) !== undefined)
      input = await withResolvedName(this.node, command, input, signal)
    const run = (given: unknown, context: CommandContext): unknown =>
      command.runsIn === 'console'
        ? command.run(given, { ...context, shell: this } as never)
        : runOnNode(this.node, command, withEncodedKey(this.node, given), {
            ...context,
            disk: this.#durableDisk,
          })
    const call = { name: command.name, view, input, run }
    if (command.answers === 'once') {
      await this.#confirm(call, signal)
      return await renderResult(call, { ...stage, signal })
    }
    if (!isBackground) return await new StreamRenderer(call, { ...stage, signal }).follow()
    this.#jobs.start((ended) => {
      const renderer = new StreamRenderer(call, { ...stage, signal: ended })
      return renderer.follow().then(
        () => {
          if (this.style.isTerminal)
            this.#output.notice(this.style.paint('faint', `${command.name} has ended`))
        },
        (error: unknown) => this.#showFault(faultOf(error, command.name), command.name),
      )
    })
    return OK
  }

  /** Asks an interactive user the view's question, if a dry run raises one. @throws {Fault} `command-cancelled` */
  async #confirm({ view, input, run }: Call, signal: AbortSignal): Promise<void> {
    const isInteractive = !this.#isJsonNow && this.#scriptDepth === 0 && this.#output.confirm !== undefined
    const given = input as { readonly yes?: boolean; readonly dryRun?: boolean }
    if (view.question === undefined || !isInteractive || given.yes === true || given.dryRun === true) return
    const question = view.question(await run({ ...given, dryRun: true }, { signal }), this.style)
    if (question !== undefined && !(await this.#output.confirm?.(question, signal))) throw cancelledFault()
  }

  #showFault(fault: Fault, line: string | readonly Token[]): void {
    if (fault.code === 'command-cancelled' && !this.#isJson) {
      this.#output.notice(this.style.paint('faint', 'cancelled'))
    } else if (this.#isJson || isJsonLine(line)) {
      this.#output.write(
        envelopeOf({ clock: this.#clock }, commandName(this.commands, line), { error: fault }),
      )
    } else this.#output.notice(faultText(fault, this.style))
  }
}

/** Thrown through the command `run`: the outcome of the line that failed, with its place. */
class ScriptFailed extends Error {
  readonly outcome: Outcome

  constructor(place: string, { code, fault }: Outcome) {
    super(`${place} failed`)
    const { message, ...rest } = (fault ?? (code === 130 ? cancelledFault() : answerNo())).toJSON()
    this.outcome = { code, fault: Fault.from({ ...rest, message: `${place}: ${message}` }) }
  }
}

function answerNo(): Fault {
  return new Fault('answer-no', 'Cannot continue: the command reported a failure', {
    hint: 'See its output above.',
  })
}

function exitCodeOf(fault: Fault, isParsed: boolean): ExitCode {
  if (!isParsed || fault.code === 'argument-invalid') return 2
  return fault.code === 'command-cancelled' ? 130 : 1
}

/** The first word if the line names no command. The rest of the line need not parse. */
function commandName(commands: readonly Command[], line: string | readonly Token[]): string {
  const words =
    typeof line === 'string'
      ? Array.from(line.slice(0, 1_000).matchAll(/\S+/g), ([text]) => ({ text }))
      : line
  const command = matchCommand(commands, words) ?? matchSynonym(commands, words)
  return command?.name ?? escapeText(words[0]?.text ?? '', 60)
}

/** Honours `--json` even if the line does not parse. */
function isJsonLine(line: string | readonly Token[]): boolean {
  return typeof line === 'string'
    ? /(?:^|\s)--json(?:\s|$)/.test(line)
    : line.some(({ text }) => text === '--json')
}
