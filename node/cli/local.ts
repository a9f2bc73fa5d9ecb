// Runs commands in the CLI's own process: on a temporary node, or without a node.
import { existsSync } from 'node:fs'
import { configInvalid, misspelledApps } from '../apps/app-config.ts'
import { loadedApps } from '../apps/app.ts'
import { appModule } from '../apps/apps.ts'
import { firstWords } from '../commands/framework/names.ts'
import { Definitions } from '../platform/modules/definitions.ts'
import { validateInput } from '../commands/framework/validate-input.ts'
import { describeCommand, renderOutput } from '../commands/framework/description.ts'
import { commandsOf, consoleCommand, shellCommands } from '../console/console-commands.ts'
import { openNode } from '../start-node.ts'
import { linkToBackup } from '../service/recovery/recovery.ts'
import { serviceOptionsOf } from '../service/settings.ts'
import { temporaryFolder } from '../service/temporary-folder.ts'
import { changesNothing, dataFolderFor, runWithoutFolder } from './data-folder.ts'
import { noteOtherCommands } from './unknown-command.ts'
import { runShell } from './shell.ts'
import { withOwnOptions } from './target-options.ts'
import { completion } from '../console/parser/completion.ts'
import { SystemDisk } from '../platform/system/system-disk.ts'
import type { Completion } from '../console/parser/completion.ts'
import type { App } from '../apps/app.ts'
import type { CommandContext } from '../commands/framework/context.ts'
import type { CliCommand } from '../apps/app-command.ts'
import type { Invoker } from '../console/console-commands.ts'
import type { SessionOptions } from './target.ts'
import type { AppConfiguration } from '../service/configuration.ts'
import type { Settings } from '../service/settings.ts'

/** Starts a node for the command and stops it afterwards. */
export async function runOnTemporaryNode(
  given: SessionOptions,
  { settings, ...appConfig }: AppConfiguration & { readonly settings: Settings },
  signal: AbortSignal,
): Promise<number> {
  const apps = await loadApps([...settings.load, ...settings.app.map(appModule)])
  const appCommands = apps.flatMap(({ spec }) => spec.commands ?? [])
  const [wrong] = misspelledApps(appConfig.config, apps)
  if (wrong !== undefined) throw configInvalid(wrong.name, wrong.problem, appConfig.configSources)
  const options = withOwnOptions(given, appCommands)
  const code = await runWithoutFolder(options, settings, () => Promise.resolve(appCommands))
  if (code !== undefined) return code
  const kept = await dataFolderFor(options, settings, appCommands)
  await using cleanup = new AsyncDisposableStack()
  const { http: _http, adminToken: _token, backup, ...nodeOptions } = serviceOptionsOf(settings, process.env)
  const data = kept ?? (await temporaryFolder(cleanup))
  if ((kept ?? settings.journal) === undefined && process.stderr.isTTY)
    process.stderr.write(
      'Using a temporary node. Pass --data DIR to keep its state, or --url to use a service.\n',
    )
  if (process.stderr.isTTY && !existsSync(data))
    process.stderr.write(`Creating the new data folder ${data}.\n`)
  const threads = options.input.threads === undefined ? { threads: 0 } : {}
  const quiet = 'TROUPE_LOG' in process.env ? {} : ({ log: { level: 'warn' } } as const)
  const node = cleanup.use(
    await openNode(
      { ...quiet, ...nodeOptions, ...appConfig, ...threads, data },
      {
        isForCommand: (kept ?? settings.journal ?? settings.store) !== undefined,
        keepsFormat: await changesNothing(options, () => Promise.resolve(appCommands)),
      },
    ),
  )
  if (backup !== undefined) await linkToBackup(node, backup)
  const commands = await commandsOf(node, undefined, process.stdin)
  const [first] = options.words
  if (first !== undefined)
    noteOtherCommands(first.text, firstWords([...commands, ...shellCommands]), options.input.config)
  const sources = { node, disk: new SystemDisk(), commands: [...commands, ...shellCommands] }
  const complete = (line: string): Promise<Completion> => completion(line, sources)
  return await runShell(options, { name: node.name, commands, complete, ownsNode: true }, signal)
}

/** Reads the apps of modules without starting a node. */
export async function loadApps(files: readonly string[]): Promise<App[]> {
  const definitions = new Definitions()
  for (const file of files) await definitions.load(file)
  return loadedApps(definitions)
}

export async function runWithoutNode(
  options: SessionOptions,
  command: CliCommand,
  signal: AbortSignal,
): Promise<number> {
  const { stdin, stdout, stderr, env } = process
  const isJson = options.isJson || options.words.some(({ text }) => text === '--json')
  const run = async (input: object, context: CommandContext): Promise<unknown> =>
    command.run(await validateInput(command, input), {
      stdin,
      stdout,
      stderr,
      env,
      isJson,
      signal: context.signal,
    })
  const invoker: Invoker = {
    hasLastWord: true,
    async call(_, input, context) {
      const data = await run(input, context)
      return data === undefined ? { data, exitCode: 0 } : renderOutput(command, data)
    },
    async *stream(_, input, context) {
      for await (const record of (await run(input, context)) as AsyncIterable<unknown>)
        yield renderOutput(command, record)
    },
  }
  const shown = consoleCommand(describeCommand(command, false), invoker, stdin)
  return await runShell(options, { commands: [shown] }, signal)
}
