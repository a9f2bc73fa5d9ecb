// Runs a console that has no node of its own: one command, piped lines, or a prompt.
import { linesOf } from '../platform/lines.ts'
import { styleOf } from './session.ts'
import { Console } from '../console/shell/console.ts'
import { History, historyPath } from '../console/shell/history.ts'
import { plainOutput, runLines } from '../console/shell/pipe.ts'
import { Terminal } from '../console/shell/terminal.ts'
import { SystemClock } from '../platform/system/system-clock.ts'
import { SystemDisk } from '../platform/system/system-disk.ts'
import { SystemDurableDisk } from '../platform/system/system-durable-disk.ts'
import { shellCommands } from '../console/console-commands.ts'
import type { Command } from '../commands/framework/define.ts'
import type { SessionOptions } from './target.ts'
import type { RemoteTarget } from '../console/shell/console.ts'

export interface ShellTarget extends Partial<Omit<RemoteTarget, 'clock'>> {
  readonly commands: readonly Command[]
  /** Whether the node runs in this process, and so stops with the console. */
  readonly ownsNode?: boolean
}

/** Returns the exit code. */
export async function runShell(
  { input, words, isJson }: SessionOptions,
  target: ShellTarget,
  signal: AbortSignal,
): Promise<number> {
  const { stdin, stdout, stderr, env } = process
  const { name = 'troupe', complete = () => Promise.resolve({ word: '', offers: [] }) } = target
  const clock = new SystemClock()
  const disk = new SystemDisk()
  const style = styleOf(process, input)
  const lines = words.length > 0 ? [words] : input.exec
  const isPrompting = lines.length === 0 && stdin.isTTY && stdout.isTTY
  const terminal = isPrompting ? new Terminal({ input: stdin, output: stdout, clock, style }) : undefined
  const shell = new Console({
    remote: { name, clock, complete },
    commands: [...target.commands, ...shellCommands],
    output: terminal ?? plainOutput(stdout, stderr),
    durableDisk: new SystemDurableDisk(),
    disk,
    style,
    isJson,
  })
  if (signal.aborted) return 130
  const interrupted = Promise.withResolvers<number>()
  signal.addEventListener('abort', () => {
    shell.leave()
    terminal?.leave(130)
    if (!shell.cancel()) interrupted.resolve(130)
  })
  // Keeps the event loop alive while a command waits.
  const alive = clock.alarm(Infinity, () => {})
  try {
    const greeting =
      target.ownsNode === true
        ? `Started the node ${name}. "help" lists commands, Tab completes, and "exit" stops the node.`
        : `Attached to ${name}. "help" lists commands; "exit" leaves the node running.`
    terminal?.write(style.paint('faint', greeting))
    const finished =
      terminal?.open(shell, new History(disk, historyPath(env))) ??
      runLines(shell, lines.length > 0 ? lines : linesOf(stdin))
    return await Promise.race([finished, interrupted.promise])
  } finally {
    alive.cancel()
    await shell.close()
  }
}
