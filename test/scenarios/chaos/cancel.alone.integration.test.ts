// A cancelled run ends at once and leaves no node running, whatever it was waiting for.
import { expect, test, vi } from 'vitest'
import { SystemDisk } from '../../../node/platform/system/system-disk.ts'
import { runChaos } from '../../../scenarios/chaos/chaos-run.ts'
import { Loopback } from '../../../scenarios/chaos/hosts/loopback.ts'
import { ChaosCluster } from '../../../scenarios/chaos/members/chaos-cluster.ts'
import { resolveRunConfig } from '../../../scenarios/chaos/run-config.ts'

const input = { plan: 'smoke', fault: [], loopback: true, require: false, seed: '1' }
const hourMs = 3_600_000

test.each(['start', 'converge', 'kill', 'audit'])('a run that is cancelled in %s ends', async (method) => {
  const { plan, seed } = await resolveRunConfig(input, '', new SystemDisk())
  const steps = method === 'kill' ? [{ fault: 'kill', on: 'n1', atMs: 0, lastsMs: hourMs }] : []
  const cancel = new AbortController()
  const original = ChaosCluster.prototype[method]
  let cancelledMs
  using spy = vi.spyOn(ChaosCluster.prototype, method).mockImplementation(function (...args) {
    cancelledMs ??= performance.now()
    queueMicrotask(() => cancel.abort())
    return original.apply(this, args)
  })
  await using ground = await Loopback.open(2)
  const run = runChaos({ plan: { ...plan, nodes: 2 }, seed, steps, ground, signal: cancel.signal })
  await expect(run).rejects.toMatchObject({ code: 'command-cancelled' })
  expect(performance.now() - cancelledMs).toBeLessThan(5_000)
  expect([...spy.mock.contexts[0].running.values()].filter(({ isOver }) => !isOver)).toEqual([])
})
