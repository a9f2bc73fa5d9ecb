// CLI entry point: parses the arguments and runs a console session or a subcommand.
import { existsSync, statSync } from 'node:fs'
import { Fault } from '../../runtime/faults/fault.ts'
import { readArguments } from '../console/parser/arguments.ts'
import { envelope, envelopeSchema } from '../commands/framework/format/envelope.ts'
import { faultText } from '../commands/framework/format/fault-text.ts'
import { optionsHelp, program, programCommands, programHelp } from '../service/program.ts'
import { Style } from '../commands/framework/format/style.ts'
import { tokensFrom } from '../console/parser/tokens.ts'
import { inputOf } from '../commands/framework/input.ts'
import { matchCommand, matchSynonym } from '../commands/framework/names.ts'
import { familyNames } from '../platform/modules/families.ts'
import { targetOf } from './target.ts'
import { nodesOnMachine } from '../platform/system/machine-share.ts'
import { preventExitDeadlock } from '../platform/system/garbage-collector.ts'
import type { CliCommand } from '../apps/app-command.ts'
import type { OfflineGroup, SessionOptions, Lookups, Target } from './target.ts'
import type { ProgramInput } from '../service/program.ts'
import type { Command } from '../commands/framework/define.ts'
import type { ClusterOptions } from '../cluster/cluster-options.ts'
import type { Node } from '../node.ts'
import type { NodeContracts } from '../node-options.ts'
import type { SystemClock } from '../platform/system/system-clock.ts'
import type { SystemThreads } from '../hosting/system-threads.ts'

/** Conventional exit codes for termination by a signal. */
const signalCodes = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const
const repeatedSignalMs = 1_000

const { stdin, stdout, stderr, env } = process

/** A failure before a session has opened is a usage error. */
let hasOpened = false
/** The command that a JSON error names. */
let commandName = ''

/** A closed output pipe (as with `head`) is a normal exit. A session replaces this with a graceful shutdown. */
let onOutputClosed = (): void => process.exit(0)
/** Prints notices. A session replaces this so that they do not overwrite the prompt. */
let printNotice = (line: string): void => void stderr.write(`${line}\n`)

/** Runs `troupe` with the given arguments, then exits the process. */
export async function runCommandLine(
  given: readonly string[],
  groups: readonly OfflineGroup[],
): Promise<void> {
  const [word, topic = ''] = given
  // A group with a `nodeOption` shares its name with commands of a node, which "help" describes.
  const isGroup = groups.some(({ name, nodeOption }) => name === topic && nodeOption === undefined)
  let args = given
  if (word === 'help' && Object.hasOwn(programCommands, topic)) args = [topic, '--help']
  else if (word === 'help' && isGroup) args = [...given.slice(1), '--help']
  preventExitDeadlock()
  stdout.on('error', () => onOutputClosed())
  stderr.on('error', () => {})
  try {
    const options = await optionsFrom(args, groups)
    if (options !== undefined) await flushAndExit(await run(args, options, groups))
  } catch (error) {
    const fault = Fault.wrap(error, 'start-failed', 'Cannot start the node')
    await printFault(fault, args.includes('--json'))
    await flushAndExit(hasOpened && fault.code !== 'argument-invalid' ? 1 : 2)
  }
}

/** Parses the command line. Returns undefined after printing help or the version. */
async function optionsFrom(
  args: readonly string[],
  groups: readonly OfflineGroup[],
): Promise<SessionOptions | undefined> {
  const { values, isJson, isHelp, rest } = await readArguments(program, tokensFrom(args), {
    stopsAtPosition: true,
  })
  // The parameters of `program` are those of ProgramInput.
  const input = inputOf(program, values) as unknown as ProgramInput
  if (input.version) {
    await printVersion(isJson)
    return undefined
  }
  const topic = rest[0]?.text === 'help' && rest.length === 2 ? (rest[1]?.text ?? '') : ''
  if (!isHelp && topic !== 'options') {
    return { input, isJson, words: rest }
  }
  const style = new Style({ env, isTerminal: stdout.isTTY, columns: stdout.columns })
  stdout.write(`${isHelp ? programHelp(style, groups) : optionsHelp(style)}\n`)
  return undefined
}

/** Runs the command line on its target. Imports are lazy, so that each target loads only what it needs. */
async function run(
  args: readonly string[],
  given: SessionOptions,
  groups: readonly OfflineGroup[],
): Promise<number> {
  const lookups = systemLookups(groups)
  const target = await targetOf(given, lookups)
  const { options } = target
  commandName = await commandNameOf(target, lookups)
  if (target.kind === 'console') {
    const { noteEmptyNode } = await import('./unknown-command.ts')
    noteEmptyNode(options)
    return (await runWithoutJournal(options)) ?? (await runSession(options))
  }
  if (target.kind === 'program') return await runProgram(target.name, args, options)
  if (target.kind === 'offline') {
    const { runOffline } = await import('./offline.ts')
    const { SystemClock: Clock } = await import('../platform/system/system-clock.ts')
    const own = { stdin, stdout, stderr, env, clock: new Clock(), signal: shutdownSignal() }
    return await runOffline(target.group, options, own)
  }
  // Report a wrong line before a node is started for it.
  if (target.kind === 'data' && target.found !== undefined)
    await (
      await import('../console/parser/invocation.ts')
    ).parseInvocation([target.found.command], options.words)
  const { runTarget } = await import('./dispatch.ts')
  hasOpened = true
  return await runTarget(target, shutdownSignal())
}

async function commandNameOf(target: Target, lookups: Lookups): Promise<string> {
  const { words } = target.options
  if (target.kind === 'without-node') return target.command.name
  if ('found' in target && target.found !== undefined) return target.found.command.name
  const mayBeBuiltIn = words.length > 0 && target.kind !== 'program' && target.kind !== 'offline'
  const commands = mayBeBuiltIn ? await lookups.builtIns() : []
  return (matchCommand(commands, words) ?? matchSynonym(commands, words))?.name ?? words[0]?.text ?? ''
}

/** Returns an exit code if the lines change nothing and their journal is missing. @throws {Fault} `data-missing` */
async function runWithoutJournal(options: SessionOptions): Promise<number | undefined> {
  const { journal, cluster, load } = options.input
  if (journal === undefined || cluster !== undefined) return undefined
  const { runWithoutFolder } = await import('./data-folder.ts')
  const code = await runWithoutFolder(options, { journal }, async () => {
    hasOpened = true
    return await commandsOfApps(load)
  })
  hasOpened = false
  return code
}

function systemLookups(groups: readonly OfflineGroup[]): Lookups {
  return {
    groups,
    families: familyNames(),
    urlVariable: env['TROUPE_URL'],
    builtIns: async () => (await import('../console/console-commands.ts')).consoleCommands,
    cliCommands: async () => await (await import('./family-commands.ts')).cliCommands(),
    appCommands: async (family, isNeeded) =>
      await (await import('./family-commands.ts')).appCommands(family, isNeeded),
    isAppCheck: async (options) => await (await import('./check.ts')).isAppCommand(options),
    isFile: (path) => existsSync(path) && statSync(path).isFile(),
    async hasDefaultService() {
      const { runningService } = await import('../service/service-file.ts')
      const { defaultDataFolder } = await import('../service/settings.ts')
      return (await runningService(defaultDataFolder)) !== undefined
    },
  }
}

/** Runs one of `programCommands`. */
async function runProgram(name: string, args: readonly string[], options: SessionOptions): Promise<number> {
  // Options may stand on either side of the name.
  const flags = tokensFrom(args.toSpliced(args.length - options.words.length, 1))
  switch (name) {
    case 'up':
      return await runLocalCluster(options)
    case 'attach':
      hasOpened = true
      return await (await import('./attach.ts')).runAttach(options, shutdownSignal())
    case 'dev':
      return await (await import('./dev.ts')).runDev(flags, shutdownSignal())
    case 'serve': {
      const signal = shutdownSignal()
      // A service outlives the reader of its output.
      onOutputClosed = () => {}
      const { runServe, startExitCode } = await import('./serve.ts')
      return await runServe(flags, signal).catch(async (error: unknown) => {
        await printFault(
          Fault.wrap(error, 'start-failed', 'Cannot start the node'),
          options.isJson || flags.some(({ text }) => text === '--json'),
        )
        return startExitCode(error)
      })
    }
    default: {
      const { runWithoutNode } = await import('./local.ts')
      const command = await programCommand(name)
      const own = flags.filter(({ text }) => text !== '--color' && text !== '--no-color')
      return await runWithoutNode(
        { ...options, words: [...tokensFrom([name]), ...own] },
        command,
        shutdownSignal(),
      )
    }
  }
}

async function programCommand(name: string): Promise<CliCommand> {
  if (name === 'init') return (await import('./init.ts')).init
  if (name === 'check') return (await import('./check.ts')).check
  return (await import('../service/doctor/doctor.ts')).doctor
}

/** Runs a console session. The kernel is imported lazily to keep `--help` fast. */
async function runSession(options: SessionOptions, moreCommands: readonly Command[] = []): Promise<number> {
  const { Session: SessionClass } = await import('./session.ts')
  const { SystemClock: Clock } = await import('../platform/system/system-clock.ts')
  const { SystemDisk } = await import('../platform/system/system-disk.ts')
  const { SystemDurableDisk } = await import('../platform/system/system-durable-disk.ts')
  const { SystemRandom } = await import('../platform/system/system-random.ts')
  const clock = new Clock()
  const contracts = {
    clock,
    random: new SystemRandom(),
    ...(await threadsOf(options, clock)),
    ...(await journalOf(options, clock)),
  }
  const disks = { disk: new SystemDisk(), durableDisk: new SystemDurableDisk() }
  const enterCluster = async (node: Node, cluster: ClusterOptions): Promise<void> => {
    const { enterCluster: enter } = await import('../enter-cluster.ts')
    await enter(node, cluster, clock)
  }
  const session = new SessionClass(options, {
    stdin,
    stdout,
    stderr,
    env,
    ...disks,
    contracts,
    enterCluster,
    // Signal readiness to a parent with an IPC channel; see local-process.ts.
    ready: () => void process.send?.('up'),
    moreCommands,
  })
  printNotice = (text) => session.notice(text)
  hasOpened = true
  let code: number | undefined
  const interrupt = (endCode: number): void => {
    // A second signal skips the graceful shutdown.
    if (code !== undefined && endCode !== 0) process.exit(endCode)
    code ??= endCode
    session.interrupt()
  }
  for (const [signal, signalCode] of Object.entries(signalCodes))
    process.on(signal, () => interrupt(signalCode))
  // The parent has exited, possibly by crashing.
  if (process.connected) process.on('disconnect', () => interrupt(0))
  onOutputClosed = () => interrupt(0)
  process.on('uncaughtException', (error) => session.uncaught(error))
  const ended = await session.run()
  return code ?? ended
}

/** Runs `troupe up`: starts a local cluster and a console node in it. */
async function runLocalCluster(options: SessionOptions): Promise<number> {
  const { readUp, runUp } = await import('./up.ts')
  const { SystemClock: Clock } = await import('../platform/system/system-clock.ts')
  const style = new Style({ env, isTerminal: stdout.isTTY, columns: stdout.columns })
  const order = await readUp(options.words.slice(1), style)
  if (typeof order === 'string') {
    stdout.write(`${order}\n`)
    return 0
  }
  hasOpened = true
  const signal = shutdownSignal()
  return await runUp(order, options, {
    clock: new Clock(),
    signal,
    tell: (text) => printNotice(text),
    hold: (own, commands) => runSession(own, commands),
  })
}

/** Aborts on the first termination signal; the second exits the process. */
function shutdownSignal(): AbortSignal {
  const shutdown = new AbortController()
  // npm and `serve --nodes` pass a signal on, so one that is sent to all processes, as by Ctrl+C, arrives twice.
  const isPassedOn = env['npm_lifecycle_script']?.startsWith('exec ') === true || nodesOnMachine() > 1
  let firstMs = 0
  for (const [signal, code] of Object.entries(signalCodes)) {
    process.on(signal, () => {
      if (!shutdown.signal.aborted) firstMs = performance.now()
      else if (!isPassedOn || performance.now() - firstMs > repeatedSignalMs) process.exit(code)
      shutdown.abort()
    })
  }
  onOutputClosed = () => shutdown.abort()
  return shutdown.signal
}

/** Imports worker support only if threads were requested. */
async function threadsOf(
  { input }: SessionOptions,
  clock: SystemClock,
): Promise<{ readonly threads?: SystemThreads }> {
  if (input.threads === undefined || input.threads === '0') return {}
  const { SystemThreads: Threads } = await import('../hosting/system-threads.ts')
  return { threads: new Threads({ clock }) }
}

/** Opened before the node is made. @throws {Fault} those of `openJournal` */
async function journalOf(options: SessionOptions, clock: SystemClock): Promise<Partial<NodeContracts>> {
  const { journal, cluster, load, name = 'local' } = options.input
  if (journal === undefined) return {}
  const { changesNothing } = await import('./data-folder.ts')
  const keepsFormat = cluster === undefined && (await changesNothing(options, () => commandsOfApps(load)))
  const { systemJournal } = await import('../start-node.ts')
  return await systemJournal(journal, { name, clock, keepsFormat, isAlone: cluster === undefined })
}

async function commandsOfApps(files: readonly string[]): Promise<readonly Command[]> {
  const { loadApps } = await import('./local.ts')
  return (await loadApps(files)).flatMap(({ spec }) => spec.commands ?? [])
}

async function printVersion(isJson: boolean): Promise<void> {
  const { packageVersion } = await import('../platform/version.ts')
  const { SystemClock } = await import('../platform/system/system-clock.ts')
  const version = packageVersion()
  const data = { version, node: process.versions.node, envelope: envelopeSchema }
  stdout.write(
    isJson
      ? `${envelope('version', new SystemClock().wall(), { data })}\n`
      : `troupe ${version} (Node.js ${process.versions.node})\n`,
  )
}

async function printFault(fault: Fault, isJson: boolean): Promise<void> {
  if (!isJson) {
    stderr.write(`${faultText(fault, new Style({ env, isTerminal: stderr.isTTY }))}\n`)
    return
  }
  const { SystemClock } = await import('../platform/system/system-clock.ts')
  const named = fault.code === 'data-missing' ? fault.details?.['command'] : undefined
  const name = typeof named === 'string' ? named : commandName
  stdout.write(`${envelope(name, new SystemClock().wall(), { error: fault })}\n`)
}

/** Flushes stdout and exits, even if user code left timers or sockets open. */
async function flushAndExit(code: number): Promise<void> {
  await new Promise<void>((resolve) => stdout.write('', () => resolve()))
  process.exit(code)
}
