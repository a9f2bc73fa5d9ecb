// The released tests can tell whether their compatibility setting is in effect.
import { expect, test } from 'vitest'
import { hasHistory, releases, ReleaseTree } from './release-tree.ts'

test.skipIf(!hasHistory)(
  'without the setting, the tests of 0.2.0 notice its step errors and queries',
  async () => {
    using tree = new ReleaseTree({ ...releases[0]!, compatibility: 'current' })
    tree.useSource()
    const breaks = {
      'test/node/queries/queries.test.ts': 'an entity whose index throws is named until it changes',
      'test/properties/workflow/crashes.integration.test.ts':
        'a crash at any commit does not change how a workflow ends',
    }
    const { failed } = await tree.runTests(Object.keys(breaks), Object.values(breaks).join('|'))
    expect(Object.keys(failed).toSorted()).toEqual(Object.entries(breaks).map((parts) => parts.join(': ')))
  },
)

test.skipIf(!hasHistory)(
  'without the setting, the tests of 0.3.0 notice that failing messages are kept',
  async () => {
    using tree = new ReleaseTree({ ...releases[1]!, compatibility: '' })
    tree.useSource()
    const { failed } = await tree.runTests(['test/runtime/durable/reliable.test.ts'])
    expect(Object.keys(failed).map((name) => name.split(': ')[1])).toEqual([
      'a handler that fails on every attempt is quarantined, unblocking later messages',
      'rejects stashing a reliable message',
      'an unknown message becomes a dead letter without blocking later ones',
      'to a non-durable actor retries a failing message up to the limit',
    ])
  },
)
