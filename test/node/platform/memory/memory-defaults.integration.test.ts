import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const module = new URL('../../../../node/platform/memory/memory-defaults.ts', import.meta.url).href
const script = `console.log(process.pid); (await import('${module}')).restartWithMemoryDefaults()
  console.log(process.execArgv[0], process.env.MALLOC_ARENA_MAX)`

async function linesWith(env: object): Promise<string[]> {
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
    env: { ...env },
  })
  return stdout.trim().split('\n')
}

test.skipIf(process.platform !== 'linux')(
  "a process restarts once under its id, and a user's settings win",
  async () => {
    const [pid, ...later] = await linesWith({})
    expect(later).toEqual([pid, '--max-semi-space-size=4 2'])
    const own = await linesWith({ NODE_OPTIONS: '--max-semi-space-size=32', MALLOC_ARENA_MAX: '8' })
    expect(own.at(-1)).toBe('--input-type=module 8')
  },
)
