import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const module = new URL('../../../../node/platform/memory/memory-defaults.ts', import.meta.url).href
const script = `console.log(process.pid, process.env.NODE_OPTIONS ?? 'none')
  // As glibc does for a program with a file capability.
  if (process.env.IS_CAPABLE) delete process.env.MALLOC_ARENA_MAX
  ;(await import('${module}')).restartWithMemoryDefaults()
  const { Worker } = await import('node:worker_threads')
  new Worker('', { eval: true, execArgv: process.execArgv.slice(0, -3) })
  console.log(process.env.NODE_OPTIONS, process.env.MALLOC_ARENA_MAX)`

async function linesWith(env: object): Promise<string[]> {
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
    env: { ...env },
  })
  return stdout.trim().split('\n')
}

test.skipIf(process.platform !== 'linux').each([
  [{}, '--max-semi-space-size=4', 'undefined 2'],
  [{ IS_CAPABLE: '1' }, '--max-semi-space-size=4', 'undefined undefined'],
  [{ NODE_OPTIONS: '--no-warnings' }, '--no-warnings --max-semi-space-size=4', '--no-warnings 2'],
  [
    { NODE_OPTIONS: '--max-semi-space-size=32', MALLOC_ARENA_MAX: '8' },
    '--max-semi-space-size=32',
    '--max-semi-space-size=32 8',
  ],
])(
  "with %o, a process restarts once under its id, and its threads get the user's own options",
  async (env, options, last) => {
    const [first, ...later] = (await linesWith(env)).map((line) => line.replaceAll(/ +/g, ' '))
    expect(later).toEqual([`${first!.split(' ')[0]} ${options}`, last])
  },
)
