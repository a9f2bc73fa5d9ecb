// The default log sink: readable lines on a terminal, JSON lines otherwise.
import { Console } from 'node:console'
import { createRequire } from 'node:module'
import type { Logger, pino } from 'pino'
import type { LogRecord } from './log-record.ts'
import type { prettyFactory } from 'pino-pretty'

let logger: Logger | undefined

export function stderrSink({ level, message, ...fields }: LogRecord): void {
  stderrLogger()[level](fields, message)
}

/** Loading needs file descriptors, which may have run out by the first entry. So a node calls this at its start. */
export function stderrLogger(): Logger {
  return (logger ??= createLogger())
}

/** Loads synchronously, so that an entry written just before the process exits is not lost. */
function createLogger(): Logger {
  const require = createRequire(import.meta.url)
  const create = require('pino') as typeof pino
  const options = {
    level: 'debug',
    base: null,
    timestamp: false,
    messageKey: 'message',
    formatters: { level: (level: string) => ({ level }) },
  }
  const format = process.stderr.isTTY ? terminalFormat(require) : (line: string): string => line
  // The console ignores a closed pipe, whereas a direct write would end the process.
  const output = new Console(process.stderr)
  return create(options, { write: (line) => output.log(format(line).trimEnd()) })
}

function terminalFormat(require: NodeJS.Require): (line: string) => string {
  const pretty = (require('pino-pretty') as { prettyFactory: typeof prettyFactory }).prettyFactory({
    colorize: process.stderr.hasColors(),
    messageKey: 'message',
    singleLine: true,
  })
  return (line) => {
    const { level, time, path, message, details, stack } = JSON.parse(line) as LogRecord
    const frames = stack?.split('\n').filter((frame) => /^\s+at /.test(frame)) ?? []
    const suffix = details === undefined ? '' : ` ${JSON.stringify(details)}`
    return (
      pretty({ level, time, name: path, message: escapeControls(message + suffix) }) +
      frames.map(escapeControls).join('\n')
    )
  }
}

/** Logged text must not forge lines or send terminal commands. */
function escapeControls(text: string): string {
  return text.replaceAll(
    /\p{Cc}/gu,
    (control) => `\\x${control.codePointAt(0)?.toString(16).padStart(2, '0')}`,
  )
}
