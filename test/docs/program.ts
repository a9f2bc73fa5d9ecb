// Runs a command from the repository root with the project's Node.js and captures its output.
import { spawn } from 'node:child_process'
import { delimiter, dirname, join } from 'node:path'
import { root } from '../../scripts/source-tree.ts'
import { sourceNodeOptions } from '../support/programs.ts'

/** A program that has not ended by then is killed, in milliseconds. */
export const programMsMax = 180_000

export interface Ended {
  /** Null if a signal ended it. */
  readonly code: number | null
  readonly output: string
  readonly errors: string
}

/** Runs it with an empty input. */
export async function runProgram(command: string, args: readonly string[]): Promise<Ended> {
  const child = spawn(command, args, {
    cwd: root,
    env: { ...userEnvironment(), NODE_OPTIONS: sourceNodeOptions },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: programMsMax,
    killSignal: 'SIGKILL',
  })
  const ended = new Promise<number | null>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', resolve)
  })
  const [output, errors, code] = await Promise.all([textFrom(child.stdout), textFrom(child.stderr), ended])
  return { code, output, errors }
}

async function textFrom(stream: NodeJS.ReadableStream): Promise<string> {
  let text = ''
  stream.setEncoding('utf8')
  for await (const part of stream) text += String(part)
  return text
}

/** Removes the test runner's variables and selects uncoloured UTF-8 output. */
export function userEnvironment(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => !/^(VITEST|NODE_ENV|NODE_OPTIONS|FORCE_COLOR|TEST|npm_config_script_shell)/.test(name),
  )
  const path = [
    join(root, 'test/docs/bin'),
    dirname(process.execPath),
    join(root, 'node_modules/.bin'),
    process.env['PATH'],
  ].join(delimiter)
  return { ...Object.fromEntries(kept), PATH: path, NO_COLOR: '1', LC_ALL: 'C.UTF-8' }
}
