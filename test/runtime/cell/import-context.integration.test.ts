// A framework may import Troupe within its first request. Actors must not keep that request's stores.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { packageNodeArgs } from '../../support/programs.ts'

const program = `
  import { AsyncLocalStorage } from 'node:async_hooks'
  const tenant = new AsyncLocalStorage()
  const { defineActor, startNode } = await tenant.run('first', () => import('troupe'))
  const read = () => tenant.getStore() ?? 'none'
  let atStart
  const reader = defineActor('reader', {
    started: () => void (atStart = read()),
    on: { now: read, later: async () => (await null, read()) },
  })
  const node = await startNode({ log: false })
  const ref = await tenant.run('second', () => node.spawn(reader))
  const seen = await tenant.run('second', () => Promise.all([ref.ask('now'), ref.ask('later')]))
  console.log(atStart, ...seen)
  await node.stop()`

test.each([[[]], [['--no-async-context-frame']]])(
  'with %j, actors start from an empty context',
  async (options) => {
    const args = [...packageNodeArgs, ...options, '--input-type=module', '--eval', program]
    const { stdout } = await promisify(execFile)(process.execPath, args)
    expect(stdout.trim()).toBe('none none none')
  },
)
