// The nodes of a cluster share the secret of `self.uuid()`.
import { expect, test } from 'vitest'
import { serveProcesses } from '../../../support/serve.ts'
import { apps, attempt } from './ids-app.ts'

test('all nodes of a cluster make the same ids', async () => {
  await using cluster = await serveProcesses({ count: 3, apps })
  const [first, , third] = cluster.nodes
  const keys = Array.from({ length: 12 }, (_, index) => `user${index}`)
  const attempts = () => Promise.all(keys.map((key) => attempt(third.client().entity('user', key))))
  const before = await attempts()
  expect(before.join()).toMatch(/^([\da-f-]{36} \d+,?){12}$/)
  // Without the secret, two services would agree.
  await using other = await serveProcesses({ count: 2, apps })
  const foreign = await attempt(other.nodes[0].client().entity('user', keys[0]))
  expect(foreign.slice(0, 36)).not.toBe(before[0].slice(0, 36))
  await third.call('drain', { node: first.name })
  expect(await attempts()).toEqual(before)
})
