// The smoke run: three nodes in three network namespaces, nine kinds of fault in half a minute, and every guarantee kept.
import { requireNamespaces } from './in-namespaces.ts'
import { expect, test } from 'vitest'
import { Namespaces } from '../../../scenarios/chaos/hosts/namespaces.ts'
import { resolveRunConfig } from '../../../scenarios/chaos/run-config.ts'
import { runChaos } from '../../../scenarios/chaos/chaos-run.ts'
import { SystemDisk } from '../../../node/platform/system/system-disk.ts'

const input = {
  plan: 'smoke',
  lasts: undefined,
  nodes: undefined,
  fault: [],
  loopback: false,
  require: false,
}

test('three nodes keep all guarantees and recover under the smoke plan', async (context) => {
  await requireNamespaces(context)
  const { plan, seed, steps, unavailable } = await resolveRunConfig(
    { ...input, seed: '1' },
    '',
    new SystemDisk(),
  )
  expect(unavailable).toEqual([])
  await using ground = await Namespaces.open(plan.nodes)
  const { signal } = new AbortController()
  const { done, judgements } = await runChaos({ plan, seed, steps, ground, signal })
  expect(done.filter(({ trouble }) => trouble !== undefined)).toEqual([])
  expect(new Set(done.map(({ fault }) => fault)).size).toBeGreaterThanOrEqual(8)
  expect(judgements.filter(({ verdict }) => verdict.holds !== true)).toEqual([])
})
