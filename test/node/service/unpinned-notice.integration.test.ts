import { expect, test } from 'vitest'
import { serveProcesses } from '../../support/serve.ts'
import { useDefaults } from '../../support/defaults.ts'

test.each([
  [[], 1],
  [['--compatibility=0.4'], 0],
])('two starts of troupe serve with %j each log %i notices about the pin', async (args, count) => {
  useDefaults('0.4')
  await using served = await serveProcesses({ args, env: { TROUPE_LOG: 'info', TROUPE_THREADS: '0' } })
  const [node] = served.nodes
  await node.restart()
  await node.stop()
  expect(node.output().match(/No compatibility is set/g) ?? []).toHaveLength(count)
  expect(node.output().match(/The compatibility is not pinned/g) ?? []).toHaveLength(count)
})
