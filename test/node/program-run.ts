// Runs the CLI as a child process and captures its output.
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { sourceNodeOptions } from '../support/programs.ts'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'

const cli = fileURLToPath(new URL('../../troupe.ts', import.meta.url))

export interface Ended {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

/** Starts `troupe` in a clean environment with a UTF-8 locale and no colours. */
export class ProgramRun {
  readonly child: ChildProcessWithoutNullStreams
  readonly ended: Promise<Ended>
  out = ''
  err = ''

  constructor(words: readonly string[], env: Readonly<Record<string, string>> = {}, cwd?: string) {
    const { PATH = '', HOME = '' } = process.env
    this.child = spawn(process.execPath, ['--conditions=troupe-source', sourceNodeOptions, cli, ...words], {
      cwd,
      env: { PATH, HOME, LANG: 'C.UTF-8', XDG_STATE_HOME: '/nonexistent/state', ...env },
    })
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => (this.out += text))
    this.child.stderr.setEncoding('utf8').on('data', (text: string) => (this.err += text))
    // The child may exit with writes pending.
    this.child.stdin.on('error', () => {})
    this.ended = new Promise((resolve) => {
      this.child.on('close', (code) => resolve({ code, out: this.out, err: this.err }))
    })
  }

  /** Waits until stdout, or stderr with `err`, matches. */
  until(pattern: RegExp, stream: 'out' | 'err' = 'out'): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        if (pattern.test(this[stream])) resolve()
      }
      this.child[stream === 'out' ? 'stdout' : 'stderr'].on('data', look)
      this.child.on('close', () =>
        reject(new Error(`The process exited before printing ${pattern}:\n${this.out}\n${this.err}`)),
      )
      look()
    })
  }
}

/** Runs `troupe` to its end with `input` on a pipe. */
export function runProgram(
  words: readonly string[],
  input = '',
  env: Readonly<Record<string, string>> = {},
  cwd?: string,
): Promise<Ended> {
  const run = new ProgramRun(words, env, cwd)
  run.child.stdin.end(input)
  return run.ended
}
