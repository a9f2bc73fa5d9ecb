// Turns declared commands into console commands, whether they run on this node, on a remote one, or on none.
import { createReadStream } from 'node:fs'
import { basename } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { LocalFile } from '../commands/framework/parameters.ts'
import { literal } from './parser/literal.ts'
import { builtInCommands } from '../commands/built-in/registry.ts'
import { exit } from './shell/exit.ts'
import { help } from './shell/help.ts'
import { run } from './shell/run.ts'
import { toJson } from '../platform/json/to-json.ts'
import { decodeFile } from '../commands/framework/validate-input.ts'
import { describeCommand, renderOutput } from '../commands/framework/description.ts'
import { recordText, resultText, terminalText } from '../commands/framework/format/default-view.ts'
import type { Readable } from 'node:stream'
import type { CommandContext, ConsoleContext } from '../commands/framework/context.ts'
import type { AnyParameter } from '../commands/framework/parameters.ts'
import type { Command } from '../commands/framework/define.ts'
import type { Node } from '../node.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { CommandDescription, CommandOutput } from '../commands/framework/description.ts'
import type { View } from '../commands/framework/format/view.ts'

/** Size of a file that is passed as a command's argument. */
export const argumentFileBytesMax = 268_435_456

/** The commands that act on the console itself. */
export const shellCommands: readonly Command[] = [run, help, exit]
/** What a console on its own node offers, before apps add theirs. */
export const consoleCommands: readonly Command[] = [...builtInCommands, ...shellCommands]

/** Runs commands somewhere. */
export interface Invoker {
  /** The console waits for a cancelled command, which may need to clean up. */
  readonly hasLastWord?: boolean
  call(name: string, input: object, context: CommandContext): Promise<CommandOutput>
  stream(name: string, input: object, context: CommandContext): AsyncIterable<CommandOutput>
}

function nodeInvoker({ apps: { runner } }: Node, caller?: Caller): Invoker {
  return {
    async call(name, input, context) {
      const command = await runner.find(name)
      return renderOutput(command, await runner.call(command, input, { ...context, caller }))
    },
    async *stream(name, input, context) {
      const command = await runner.find(name)
      for await (const record of await runner.open(command, input, { ...context, caller }))
        yield renderOutput(command, record)
    },
  }
}

/** All visible commands of a node, each of which is authorized and audited for the caller. */
export async function commandsOf(node: Node, caller?: Caller, stdin?: Readable): Promise<Command[]> {
  const { runner } = node.apps
  const { added } = runner
  return (await runner.all())
    .filter(({ isHidden }) => isHidden !== true)
    .map((one) =>
      consoleCommand(describeCommand(one, !added.includes(one)), nodeInvoker(node, caller), stdin),
    )
}

/** The given console commands and those of the node's apps, for the node's own console. */
export function withAppCommands(node: Node, others: readonly Command[], stdin: Readable): Command[] {
  const added = node.apps.commands
    .filter(({ isHidden }) => isHidden !== true)
    .map((command) => consoleCommand(describeCommand(command, false), nodeInvoker(node), stdin))
  return [...others.filter(({ name }) => added.every((command) => command.name !== name)), ...added]
}

/** @param stdin given only in the user's own process, where file arguments may be read */
export function consoleCommand(description: CommandDescription, invoker: Invoker, stdin?: Readable): Command {
  const { name, answers, isBuiltIn } = description
  const own = isBuiltIn
    ? builtInCommands.find((one) => one.name === name && one.answers === answers)
    : undefined
  // A built-in view formats the data itself. Otherwise the text goes along, and `--json` prints only the data.
  const shown = (output: CommandOutput): unknown =>
    own === undefined ? { ...output, toJSON: (): unknown => JSON.parse(toJson(output.data)) } : output.data
  const call = async (input: unknown, context: ConsoleContext): Promise<unknown> =>
    shown(await invoker.call(name, await givenInput(description, input, stdin), context))
  async function* stream(input: unknown, context: ConsoleContext): AsyncGenerator {
    for await (const output of invoker.stream(name, await givenInput(description, input, stdin), context))
      yield shown(output)
  }
  const view = own?.view ?? {
    ...renderedView(answers === 'once' ? resultText : recordText),
    hasLastWord: invoker.hasLastWord === true,
  }
  return { ...description, runsIn: 'console', view, run: answers === 'once' ? call : stream }
}

/** Shows what the command's own `render` made, or else the data in a default format. */
function renderedView(fallback: typeof resultText): View<CommandOutput> {
  return {
    print: ({ text, data }, style) =>
      text === undefined ? fallback(data, style) : terminalText(text, style),
    isNo: ({ exitCode }) => exitCode !== 0,
  }
}

/** Reads file arguments, and leaves defaults to the side that runs the command. */
async function givenInput(
  { parameters }: CommandDescription,
  input: unknown,
  stdin?: Readable,
): Promise<object> {
  const given: Record<string, unknown> = {}
  for (const [name, parameter] of Object.entries(parameters)) {
    const value = (input as Record<string, unknown>)[name]
    if (value === parameter.fallback) continue
    const read = (one: unknown): unknown =>
      one instanceof LocalFile && stdin !== undefined ? readArgument(one, parameter, stdin) : one
    given[name] = await (Array.isArray(value) ? Promise.all(value.map(read)) : read(value))
  }
  return given
}

async function readArgument({ path }: LocalFile, { kind }: AnyParameter, stdin: Readable): Promise<unknown> {
  const bytes = await readBytes(path, path === '-' ? stdin : createReadStream(path))
  if (kind === 'json') return await literal(decodeFile(bytes, path))
  const name = path === '-' ? 'stdin' : basename(path)
  return { name, bytes, toJSON: () => ({ name, base64: bytes.toString('base64') }) }
}

async function readBytes(path: string, source: AsyncIterable<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  try {
    for await (const chunk of source) {
      size += chunk.length
      if (size > argumentFileBytesMax) throw new Error(`it exceeds ${argumentFileBytesMax} bytes`)
      chunks.push(chunk)
    }
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException
    const reason = { ENOENT: 'there is no such file', EISDIR: 'it is a folder' }[code] ?? message
    throw new Fault('file-unreadable', `Cannot read "${path}": ${reason}`, {
      hint: 'Check the path and the file.',
    })
  }
  return Buffer.concat(chunks)
}
