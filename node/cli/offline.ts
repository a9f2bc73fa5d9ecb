// Runs a group of commands that need no node, such as `troupe journal ls ./data`.
import { Fault } from '../../runtime/faults/fault.ts'
import { envelope } from '../commands/framework/format/envelope.ts'
import { faultText } from '../commands/framework/format/fault-text.ts'
import { commandLines, helpPage } from '../commands/framework/format/help-page.ts'
import { Style } from '../commands/framework/format/style.ts'
import { inputOf } from '../commands/framework/input.ts'
import { matchCommand, subcommandsOf, resolveCommand } from '../commands/framework/names.ts'
import { readArguments } from '../console/parser/arguments.ts'
import { plainOutput } from '../console/shell/pipe.ts'
import { redrawnLine } from '../console/shell/redrawn-line.ts'
import { renderResult, StreamRenderer, viewOf } from '../console/shell/renderer.ts'
import type { CommandContext } from '../commands/framework/context.ts'
import type { Command } from '../commands/framework/define.ts'
import type { OfflineContext } from '../commands/framework/offline-context.ts'
import type { ExitCode } from '../console/shell/outcome.ts'
import type { OfflineGroup, SessionOptions } from './target.ts'

export type OfflineProcess = Pick<
  OfflineContext,
  'stdin' | 'stdout' | 'stderr' | 'env' | 'clock' | 'signal' | 'trust' | 'journal'
>

export async function runOffline(
  group: OfflineGroup,
  { input: { color, noColor, passphraseFile }, words, isJson: isJsonFirst }: SessionOptions,
  given: OfflineProcess,
): Promise<ExitCode> {
  const { stdout, stderr, env, clock } = given
  const isJson = isJsonFirst || words.some(({ text }) => text === '--json')
  const style = new Style({
    env,
    isTerminal: stdout.isTTY === true,
    columns: stdout.columns,
    color: noColor ? false : color ? true : undefined,
  })
  const output = {
    ...plainOutput(stdout, stderr),
    takeLine: () => (stderr.isTTY === true && env['TERM'] !== 'dumb' ? redrawnLine(stderr) : undefined),
  }
  const commands = await group.load()
  const subcommands = subcommandsOf(commands, group.name)
  if (subcommands.length > 0 && ['--help', '-h'].includes(words[1]?.text ?? '')) {
    const usage = `troupe ${group.name} ${subcommands.join('|')} ${group.operands ?? '…'}`
    const listed = [...commands, ...(await nodeCommandsOf(group))]
    output.write([usage, '', ...commandLines(listed.map(asTyped), style)].join('\n'))
    return 0
  }
  let { name } = group
  let isParsed = false
  try {
    const { command, words: rest } = resolveCommand(commands, words)
    name = command.name
    const { values, isHelp } = await readArguments(asTyped(command), rest)
    if (isHelp) {
      output.write(helpPage(asTyped(command), style))
      return 0
    }
    const input = inputOf(asTyped(command), values)
    isParsed = true
    await using cleanup = new AsyncDisposableStack()
    const context: OfflineContext = { ...given, style, output, isJson, cleanup, passphraseFile }
    // A cancelled command is awaited, because it may have child processes to stop.
    const view = { ...(await viewOf(command)), hasLastWord: true }
    const run = (suited: unknown, own: CommandContext): unknown =>
      command.run(suited, { ...context, ...own } as never)
    const call = { name, view, input, run }
    const outcome =
      command.answers === 'once' ? renderResult(call, context) : new StreamRenderer(call, context).follow()
    return (await outcome).code
  } catch (error) {
    const fault = Fault.wrap(error, 'command-failed', `Cannot run "${name}"`)
    const isCancelled = fault.code === 'command-cancelled'
    if (isJson) output.write(envelope(name, clock.wall(), { error: fault }))
    else output.notice(isCancelled ? style.paint('faint', 'cancelled') : faultText(fault, style))
    if (!isJson && fault.code === 'command-unknown') {
      const { builtInCommands } = await import('../commands/built-in/registry.ts')
      const onNode = matchCommand(builtInCommands, words)
      if (onNode !== undefined && onNode.name !== group.name)
        output.notice(`"${onNode.name}" needs a running service; name it with --url or --data.`)
    }
    return isParsed ? (isCancelled ? 130 : 1) : 2
  }
}

async function nodeCommandsOf({ name, nodeWords }: OfflineGroup): Promise<Command[]> {
  if (nodeWords === undefined) return []
  const { builtInCommands } = await import('../commands/built-in/registry.ts')
  return builtInCommands.filter((command) => nodeWords.some((word) => command.name === `${name} ${word}`))
}

/** Help and errors spell these commands as they are typed in a shell. */
function asTyped(command: Command): Command {
  const examples = command.examples.map((example) => `troupe ${example}`)
  return { ...command, name: `troupe ${command.name}`, examples }
}
