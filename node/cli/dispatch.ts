// Runs a command line whose target is a service, a temporary node, a family's own command, or help.
import { existsSync } from 'node:fs'
import { defineCliCommand } from '../apps/app-command.ts'
import { commandLines } from '../commands/framework/format/help-page.ts'
import { firstWords } from '../commands/framework/names.ts'
import { builtInCommands } from '../commands/built-in/registry.ts'
import { tokensFrom } from '../console/parser/tokens.ts'
import { familyNames } from '../platform/modules/families.ts'
import { loadConfiguration } from '../service/configuration.ts'
import { programCommands } from '../service/program.ts'
import { runningService } from '../service/service-file.ts'
import { defaultDataFolder, settingTable } from '../service/settings.ts'
import { familyCommands } from './family-commands.ts'
import { noteOtherCommands } from './unknown-command.ts'
import { runOnTemporaryNode, runWithoutNode } from './local.ts'
import { runRemote } from './remote.ts'
import { endpointAt } from '../service/endpoint.ts'
import { styleOf } from './session.ts'
import { runShell } from './shell.ts'
import type { SessionOptions, Target } from './target.ts'

/** Returns the exit code. */
export async function runTarget(
  target: Exclude<Target, { kind: 'console' | 'program' | 'offline' }>,
  signal: AbortSignal,
): Promise<number> {
  const { options } = target
  switch (target.kind) {
    case 'without-node':
      return await runWithoutNode(options, target.command, signal)
    case 'url':
      return await runRemote(options, await endpointAt(target.url, options.input), signal)
    case 'data':
      return await runOnData(options, target.found?.family, signal)
    case 'help':
      return await (target.found === undefined
        ? explain(options, signal)
        : runShell(options, { commands: [target.found.command] }, signal))
  }
}

/** Uses the service that runs on the data folder, or else starts a node on it. */
async function runOnData(
  options: SessionOptions,
  family: string | undefined,
  signal: AbortSignal,
): Promise<number> {
  const { input } = options
  const flags = Object.entries(input).filter(([key, value]) => key in settingTable && value !== false)
  const configuration = await loadConfiguration(
    { ...Object.fromEntries(flags), config: input.config, set: input.set },
    process.env,
  )
  const { settings } = configuration
  const data =
    settings.data ?? settings.cluster ?? (existsSync(defaultDataFolder) ? defaultDataFolder : undefined)
  const service = data === undefined ? undefined : await runningService(data)
  if (service !== undefined)
    return await runRemote(
      options,
      { url: service.url, token: input.token ?? service.token, sharesFiles: true },
      signal,
    )
  const app = family === undefined ? settings.app : [...settings.app, family]
  return await runOnTemporaryNode(options, { ...configuration, settings: { ...settings, app, data } }, signal)
}

/** Prints help or reports an unknown command, taking every family's commands into account. */
async function explain(options: SessionOptions, signal: AbortSignal): Promise<number> {
  const [group = '', second, third] = options.words.map((word) => word.text)
  const topic = group === 'help' ? second : (second ?? '--help') === '--help' && group
  const family = familyNames().find((name) => name === topic && third === undefined && !options.isJson)
  if (family !== undefined) {
    const lines = commandLines(await familyCommands([family]), styleOf(process, options.input))
    process.stdout.write(`${lines.join('\n') || `troupe/${family} is a library without commands.`}\n`)
    return 0
  }
  const commands = [...builtInCommands, ...(await familyCommands(familyNames()))]
  if (group !== 'help' && !firstWords(commands).includes(group)) {
    // So that they are suggested for a mistyped word. None of them matches it.
    for (const [name, [, summary]] of Object.entries(programCommands))
      if (name !== group) commands.push(defineCliCommand({ name, summary, run: () => undefined }))
    noteOtherCommands(group, firstWords(commands), options.input.config)
  }
  const isBareGroup = second === undefined && firstWords(commands).includes(group)
  return await runShell(
    isBareGroup ? { ...options, words: tokensFrom(['help', group]) } : options,
    { commands },
    signal,
  )
}
