// Runs console lines and tab completion for a remote terminal, with the caller's own permissions.
import { PassThrough } from 'node:stream'
import { Fault } from '../../runtime/faults/fault.ts'
import { defineCommand } from '../apps/app-command.ts'
import { commandsOf } from '../console/console-commands.ts'
import * as param from '../commands/framework/param.ts'
import { Style } from '../commands/framework/format/style.ts'
import { firstWords } from '../commands/framework/names.ts'
import { completion } from '../console/parser/completion.ts'
import { Console } from '../console/shell/console.ts'
import { help } from '../console/shell/help.ts'
import { SystemDisk } from '../platform/system/system-disk.ts'
import { SystemDurableDisk } from '../platform/system/system-durable-disk.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type { AppCommand, AppCommandContext } from '../apps/app-command.ts'
import type { Command } from '../commands/framework/define.ts'

/** Unread lines at which a remote terminal's command is cancelled. */
const unreadLinesMax = 10_000

interface ConsoleRecord {
  readonly text: string
  readonly error?: FaultRecord
  /** The key that should end the command, as it does in a terminal. */
  readonly quitKey?: string
}

export const runLine: AppCommand = defineCommand({
  name: 'console',
  summary: 'Run a console line and stream its output.',
  // The line's own command is authorized and audited.
  role: 'public',
  risk: 'low',
  isHidden: true,
  parameters: {
    line: param.secret('the line'),
    columns: param.optionOr(param.count('terminal width', { min: 1, max: 10_000 }), 100),
    color: param.flag('use colour'),
  },
  async *run({ line, columns, color }, context) {
    const records = new PassThrough({ objectMode: true })
    let quitKey: string | undefined
    const write = (text: string): void => {
      if (records.writableLength >= unreadLinesMax) records.destroy(tooSlow())
      if (records.writable) records.write({ text, ...(quitKey && { quitKey }) })
      else shell.cancel()
    }
    // The last notice of a failed line is its fault.
    let notice = ''
    const shell = new Console({
      node: context.node,
      commands: await commandsFor(context),
      disk: new SystemDisk(),
      durableDisk: new SystemDurableDisk(),
      style: new Style({ env: { LANG: 'C.UTF-8' }, isTerminal: true, columns, color }),
      output: {
        write,
        notice: (text) => (notice = text),
        takeScreen: () => void (quitKey = 'q'),
        takeLine: () => undefined,
      },
    })
    context.signal.throwIfAborted()
    const cancel = (): void => void shell.cancel()
    context.signal.addEventListener('abort', cancel)
    // This console ends with its line, and a background job would end with it.
    const foreground = line.replace(/\s&\s*$/, '')
    if (foreground !== line) write('A remote console has no background jobs, so this runs until Ctrl-C.')
    const outcome = shell.execute(foreground).finally(() => records.end())
    try {
      yield* records as AsyncIterable<ConsoleRecord>
      const { fault } = await outcome
      if (fault !== undefined) yield { text: notice, error: fault.toJSON() }
    } finally {
      context.signal.removeEventListener('abort', cancel)
      cancel()
      await shell.close()
    }
  },
})

export const completeLine: AppCommand = defineCommand({
  name: 'complete',
  summary: 'Complete the last word of a console line.',
  role: 'user',
  risk: 'low',
  isHidden: true,
  parameters: { line: param.optional({ ...param.text('the line up to the cursor'), mayBeEmpty: true }) },
  async run(input, context) {
    const { node, caller } = context
    const { access } = node.apps
    const line = input.line ?? ''
    const commands = (await commandsFor(context)).filter((command) => access.hasRole(caller, command.role))
    if (!access.hasRole(caller, 'view'))
      return { word: line, candidates: firstWords(commands).filter((word) => word.startsWith(line)) }
    // Completion lists the node's folders, which only an administrator may see.
    const disk = new SystemDisk()
    if (!access.hasRole(caller, 'admin')) disk.list = () => Promise.resolve([])
    const { word, offers } = await completion(line, { node, disk, commands })
    return { word, candidates: offers }
  },
})

async function commandsFor({ node, caller }: AppCommandContext): Promise<Command[]> {
  return [...(await commandsOf(node, caller)), help]
}

function tooSlow(): Fault {
  return new Fault('output-full', `Cannot continue: the terminal is ${unreadLinesMax} lines behind`, {
    hint: 'Narrow the command, or run it with the troupe command and --url.',
  })
}
