// Contract tests for scenario environments.
import { describe, expect, test } from 'vitest'
import { AttachedEnvironment } from '../../../scenarios/stage/attached-environment.ts'
import { counter } from '../../../scenarios/stories/hello/counter.ts'
import { LocalEnvironment } from '../../../scenarios/stage/local-environment.ts'
import { SimEnvironment } from '../../../scenarios/stage/sim-environment.ts'
import { startLocalNodes } from '../../../node/cluster/local/local-nodes.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import type { Environment, EnvironmentOptions } from '../../../scenarios/stage/environment.ts'

const load = [new URL('../../../scenarios/stories/hello/counter.ts', import.meta.url).href]
const order: EnvironmentOptions = {
  count: 1,
  kinds: {},
  threads: 0,
  isDurable: false,
  load,
  seed: 1,
  signal: new AbortController().signal,
}

/** An external cluster: one node, and keys for a second. */
async function openAttached(): Promise<Environment> {
  const clock = new SystemClock()
  const nodes = await startLocalNodes(1, { clock, words: () => ['--load', load[0] ?? ''] })
  try {
    const { folder, passphraseFile, seeds } = await nodes.admit('stage')
    const world = await AttachedEnvironment.open({
      ...order,
      cluster: folder,
      passphraseFile,
      address: seeds,
    })
    const close = world[Symbol.asyncDispose].bind(world)
    const leave = async (): Promise<void> => {
      await close()
      // The scenario has cleaned up.
      expect(JSON.parse(await nodes.run('n1', 'homes'))).toMatchObject({ data: { homes: [] } })
      await nodes.stop()
    }
    return Object.assign(world, { [Symbol.asyncDispose]: leave })
  } catch (fault) {
    await nodes.stop()
    throw fault
  }
}

describe.each([
  ['sim', () => SimEnvironment.open(order)],
  ['local', () => LocalEnvironment.open(order)],
  ['attach', () => openAttached()],
] satisfies readonly (readonly [string, () => Promise<Environment>])[])(
  'the %s environment',
  (_mode, open) => {
    test('provides nodes, remote messaging and a clock', async () => {
      await using world = await open()
      expect([world.node.name, world.names]).toEqual(['stage', ['n1']])
      const script = async (): Promise<number> => {
        const clicks = await world.node.spawn(counter, { name: 'clicks', place: { node: 'n1' } })
        clicks.tell('increment', 4)
        const startMs = world.clock.now()
        await new Promise<void>((resolve) => void world.clock.alarm(startMs + 30, resolve))
        expect(world.clock.now()).toBeGreaterThanOrEqual(startMs + 30)
        return await clicks.ask('value')
      }
      expect(await world.through(script())).toBe(4)
    })
  },
)

test('cancellation stops the run and cleans up', async () => {
  const enough = new AbortController()
  await using world = await SimEnvironment.open({ ...order, signal: enough.signal })
  const endless = world.through(new Promise<void>(() => undefined))
  enough.abort()
  await expect(endless).rejects.toMatchObject({ code: 'command-cancelled' })
})
