// Runs the built-in scenarios on an existing cluster and checks that they clean up.
import { expect, test } from 'vitest'
import { builtInScenarios } from '../../scenarios/stage/catalogue.ts'
import { playScenario } from 'troupe/testing'
import { expectKept } from '../support/scenario.ts'
import { startLocalNodes } from '../../node/cluster/local/local-nodes.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'

const count = 3
/** Needs an idle machine; run it manually. */
const quick = 'moves'
const kind = (await builtInScenarios()).filter(({ name, acts = [] }) => acts.length === 0 && name !== quick)
const fit = kind.filter(({ nodes = 0, modes }) => nodes <= count && modes?.includes('attach') !== false)

test('scenarios without node operations pass repeatedly in attach mode', async () => {
  const files = new Set(fit.flatMap(({ load }) => load))
  const words = [...files].flatMap((file) => ['--load', file])
  await using nodes = await startLocalNodes(count, { clock: new SystemClock(), words: () => words })
  const { folder, passphraseFile, seeds } = await nodes.admit('stage')
  const order = { mode: 'attach', cluster: folder, passphraseFile, address: seeds } as const
  const names = fit.map(({ name }) => name)
  expect(names).toContain('heal')
  // Leaked durable state would show in the second run.
  for (const name of [...names, 'heal'])
    expect(await expectKept(name, order)).toMatchObject({ scenario: name, mode: 'attach' })
  expect(JSON.parse(await nodes.run('n1', 'homes'))).toMatchObject({ data: { homes: [] } })
  // A scenario that needs more nodes is rejected.
  await expect(playScenario('hundred', order)).rejects.toMatchObject({ code: 'nodes-missing' })
})
