// The `compatibility` setting of programs that were written for 0.8.0. The flag is in setting.integration.test.ts.
import { createWriteStream, existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { defineActor, defineApp, startNode } from 'troupe'
import { openDevice } from 'troupe/graph'
import { startTestNode } from 'troupe/testing'
import { defineScenario } from '../../scenarios/stage/scenario.ts'
import { temporaryFolder } from '../actors/ledger/support.ts'

const scenario = { summary: 'Says hello.', promise: 'hello', play: async () => 'hello' }

/** Those that store data put it in `data`. */
const callers = {
  startNode: async (option, data) => (await startNode({ ...option, data, threads: 0 })).stop(),
  startTestNode: async (option) => (await startTestNode(option)).stop(),
  openDevice: async (option, data) => (await openDevice(data, option)).close(),
  defineApp: async (option) => defineApp({ ...option, name: 'shop' }),
  defineScenario: async (option) => defineScenario({ ...option, ...scenario }),
}

const ways = {
  'an option': (compatibility) => ({ compatibility }),
  'the variable': (value) => (vi.stubEnv('TROUPE_COMPATIBILITY', value), {}),
}

describe.each(Object.keys(callers))('%s', (caller) => {
  describe.each(Object.keys(ways))('with %s', (way) => {
    test.each(['0.7', '0.8'])('accepts %s', async (value) => {
      const data = join(temporaryFolder(), 'data')
      await callers[caller](ways[way](value), data)
      expect(existsSync(data)).toBe(['startNode', 'openDevice'].includes(caller))
    })

    test.each(['0.2', '0.4', 'current', '0.6', '0.9'])('refuses %s before it touches data', async (value) => {
      const data = join(temporaryFolder(), 'data')
      await expect(callers[caller](ways[way](value), data)).rejects.toMatchObject({
        code: 'argument-invalid',
        hint: expect.stringContaining('upgrade-troupe'),
      })
      expect(existsSync(data)).toBe(false)
    })
  })
})

test("'0.7' has no effect", async () => {
  await using node = await startNode({ compatibility: '0.7', threads: 0 })
  const port = defineActor('port', {
    resources: {
      out: () => createWriteStream(join(temporaryFolder(), 'missing/lines.log')).on('error', () => {}),
    },
    on: {},
  })
  // Under '0.7', release 0.8.0 started this actor.
  await expect(node.spawn(port)).rejects.toMatchObject({ code: 'start-failed' })
})
