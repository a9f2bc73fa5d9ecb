// Runs a node and its console from startup to graceful shutdown.
import { Node } from '../node.ts'
import { misspelledApps } from '../apps/app-config.ts'
import { loadedApps } from '../apps/app.ts'
import { threadsMax } from '../hosting/threads/worker-pool.ts'
import { argumentInvalid } from '../commands/framework/input.ts'
import { packageVersion } from '../platform/version.ts'
import { banner } from '../console/shell/banner.ts'
import { clusterFrom, nodeNameFrom } from '../service/cluster-input.ts'
import { Console } from '../console/shell/console.ts'
import { History, historyPath } from '../console/shell/history.ts'
import { linesOf } from '../platform/lines.ts'
import { plainOutput, runLines } from '../console/shell/pipe.ts'
import { Style } from '../commands/framework/format/style.ts'
import { consoleCommands, withAppCommands } from '../console/console-commands.ts'
import { Terminal } from '../console/shell/terminal.ts'
import { uncaughtText } from '../commands/framework/format/uncaught.ts'
import { appConfiguration } from '../service/configuration.ts'
import type { Readable, Writable } from 'node:stream'
import type { Command } from '../commands/framework/define.ts'
import type { ClusterOptions } from '../cluster/cluster-options.ts'
import type { NodeContracts } from '../node-options.ts'
import type { Disk, DurableDisk } from '../../runtime/contracts/disk.ts'
import type { ExitCode } from '../console/shell/outcome.ts'
import type { Output } from '../commands/framework/format/output.ts'
import type { ProgramInput } from '../service/program.ts'
import type { TerminalOutput } from '../console/shell/terminal.ts'
import type { SessionOptions } from './target.ts'

export interface SessionDeps {
  readonly stdin: Readable & { readonly isTTY?: boolean }
  readonly stdout: TerminalOutput & { readonly isTTY?: boolean }
  readonly stderr: Writable
  readonly env: Readonly<Record<string, string | undefined>>
  readonly disk: Disk
  readonly durableDisk: DurableDisk
  readonly contracts: NodeContracts
  /** Joins the cluster; not called for a standalone node. */
  enterCluster(node: Node, options: ClusterOptions): Promise<void>
  /** Called once the node has joined its cluster and started its apps. */
  ready?(): void
  /** Commands besides those that every console has. */
  readonly moreCommands?: readonly Command[]
}

/** Uncaught errors reported in full; after that only at powers of two. */
const uncaughtToldMax = 5
/** Delay before the "waiting for its cluster" notice. */
const joinNoticeMs = 2_000

export class Session {
  readonly #deps: SessionDeps
  readonly #options: SessionOptions
  readonly #node: Node
  readonly #cluster: ClusterOptions | undefined
  readonly #style: Style
  readonly #console: Console
  readonly #output: Output
  readonly #terminal: Terminal | undefined
  readonly #interrupted: PromiseWithResolvers<ExitCode> = Promise.withResolvers()
  #uncaught = 0

  constructor(options: SessionOptions, deps: SessionDeps) {
    const { stdin, stdout, stderr, disk, durableDisk, contracts } = deps
    const { input, isJson, words } = options
    this.#deps = deps
    this.#options = options
    const isTerminal = stdin.isTTY === true && stdout.isTTY === true
    this.#style = styleOf(deps, input)
    const name = nodeNameFrom(input)
    const cluster = clusterFrom(input, deps.env)
    this.#cluster = cluster
    const nodeOptions = {
      strict: !input.noStrict,
      ...appConfiguration(input.set, deps.env),
      // The console prints its own notifications, so the log is opt-in.
      log: deps.env['TROUPE_LOG'] !== undefined && {},
      ...(input.journal === undefined ? {} : { journal: input.journal }),
      // A console that reads its lines from the input is an ordinary node.
      holdWork: input.journal !== undefined && cluster === undefined && words.length + input.exec.length > 0,
      ...(name === undefined ? {} : { name }),
      ...(cluster === undefined ? {} : { cluster }),
      ...(input.threads === undefined ? {} : { threads: threadsFrom(input.threads) }),
    }
    this.#node = new Node(nodeOptions, contracts)
    const isPrompting = isTerminal && words.length === 0 && input.exec.length === 0
    this.#terminal = isPrompting
      ? new Terminal({ input: stdin, output: stdout, clock: contracts.clock, style: this.#style })
      : undefined
    this.#output = this.#terminal ?? plainOutput(stdout, stderr)
    this.#console = new Console({
      node: this.#node,
      disk,
      durableDisk,
      commands: () => withAppCommands(this.#node, [...consoleCommands, ...(deps.moreCommands ?? [])], stdin),
      style: this.#style,
      output: this.#output,
      isJson,
    })
  }

  /** Loads definitions, runs the commands and stops the node gracefully. @throws {Fault} if loading fails */
  async run(): Promise<ExitCode> {
    // Keeps the event loop alive while a command waits for an actor.
    const alive = this.#deps.contracts.clock.alarm(Infinity, () => {})
    try {
      return await Promise.race([this.#work(), this.#interrupted.promise])
    } finally {
      await this.#console.close()
      // Unhandled rejections are reported only on the next event-loop turn.
      await new Promise<void>((resolve) => this.#deps.contracts.clock.later(resolve))
      await this.#node.stop()
      alive.cancel()
    }
  }

  /** Cancels the running command and starts a graceful shutdown. */
  interrupt(): void {
    this.#console.leave()
    this.#console.cancel()
    this.#terminal?.leave(130)
    this.#interrupted.resolve(130)
  }

  notice(text: string): void {
    this.#output.notice(this.#style.paint('faint', text))
  }

  /** Reports and counts an uncaught error from actor code. The node keeps running. */
  uncaught(thrown: unknown): void {
    this.#uncaught++
    const isTold = this.#uncaught <= uncaughtToldMax || Number.isInteger(Math.log2(this.#uncaught))
    if (isTold) this.#output.notice(uncaughtText(thrown, this.#uncaught, this.#style))
  }

  async #work(): Promise<ExitCode> {
    await this.#load()
    await this.#node.upgradeJournal()
    await this.#enterCluster()
    await this.#node.apps.start()
    this.#node.workHold?.appsStarted()
    this.#deps.ready?.()
    return await this.#runLines()
  }

  async #load(): Promise<void> {
    const { load, set } = this.#options.input
    const files = load.length > 0 ? load : helloFiles
    // Sequential, so that a duplicate name is reported against the later file.
    for (const file of files) await this.#node.definitions.load(file)
    await this.#node.apps.prepare()
    // The node logs this too, but a console's log is off.
    const { config } = appConfiguration(set, this.#deps.env)
    for (const { name, problem } of misspelledApps(config, loadedApps(this.#node.definitions)))
      this.notice(`The setting "${name}" has no effect: ${problem}`)
    await this.#node.openThreads()
  }

  async #enterCluster(): Promise<void> {
    if (this.#cluster === undefined) return
    const { contracts, enterCluster } = this.#deps
    const { clock } = contracts
    const waits = `${this.#node.name} is waiting for its cluster; press Ctrl-C to stop`
    const late = clock.alarm(clock.now() + joinNoticeMs, () =>
      this.#output.notice(this.#style.paint('faint', waits)),
    )
    try {
      await enterCluster(this.#node, this.#cluster)
    } finally {
      late.cancel()
    }
  }

  async #runLines(): Promise<ExitCode> {
    const { words, input } = this.#options
    if (words.length > 0) return runLines(this.#console, [words])
    if (input.exec.length > 0) return runLines(this.#console, input.exec)
    const { stdin, disk, env } = this.#deps
    if (this.#terminal === undefined) return runLines(this.#console, linesOf(stdin))
    this.#terminal.write(banner(this.#node, packageVersion(), this.#style))
    return this.#terminal.open(this.#console, new History(disk, historyPath(env)))
  }
}

/** Reads `--threads`. @throws {Fault} `argument-invalid` */
function threadsFrom(text: string): number | 'auto' {
  if (text === 'auto') return text
  if (/^\d{1,6}$/.test(text) && Number(text) < threadsMax) return Number(text)
  const place = { command: 'troupe', name: '--threads' }
  throw argumentInvalid(place, text, 'a number of threads', `Pass 0 to ${threadsMax - 1}, or auto.`)
}

/** The style of a session, or of a help page before there is one. */
export function styleOf(
  { stdin, stdout, env }: Pick<SessionDeps, 'stdin' | 'stdout' | 'env'>,
  input: Pick<ProgramInput, 'color' | 'noColor'>,
): Style {
  return new Style({
    env,
    isTerminal: stdin.isTTY === true && stdout.isTTY === true,
    columns: stdout.columns,
    color: input.noColor ? false : input.color ? true : undefined,
  })
}

/** The actors of the hello scenario, as sources or built. */
const helloFiles: readonly string[] = ['account', 'counter', 'greeter'].map((name) => {
  const extension = import.meta.url.endsWith('.ts') ? '.ts' : '.js'
  return new URL(`../../scenarios/stories/hello/${name}${extension}`, import.meta.url).href
})
