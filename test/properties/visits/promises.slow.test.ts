// The generated tests of states, keys and timers, with the entities on a worker and visits forced on and off.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { claimHolder } from '../../../node/hosting/entities/claim-holder.ts'
import { ModuleLoader } from '../../../node/hosting/threads/module-loader.ts'
import { app, purse, testKeys } from '../effects/key-cases.ts'
import { oneNode, threeNodes } from '../effects/store.ts'
import { testTimers } from '../effects/timer-cases.ts'
import { compareChanges, compareEvents, compareUpgrades } from '../states/verdicts.ts'
import { countVisits, policies } from './watch-visits.ts'
import type { OpenStore } from '../effects/store.ts'

const isFull = process.env['TEST_VARIATIONS'] === 'all'

/** Simulated workers share the node's definitions, so they can also run those that no file exports. */
function onWorkers(open: OpenStore, visitPolicy): OpenStore {
  return (options) => {
    const isHosted = vi
      .spyOn(ModuleLoader.prototype, 'isHosted')
      .mockImplementation((name) => name !== claimHolder.name)
    onTestFinished(() => isHosted.mockRestore())
    return open({ ...options, threads: 1, visitPolicy })
  }
}

/** Its nodes have no app, and each has other definitions of the same names. */
async function restartingStore(visitPolicy) {
  const store = await onWorkers(oneNode, visitPolicy)({ strict: false })
  return {
    async restart() {
      const node = await store.crash()
      node.definitions.get = (name) => node.entityManager.register.get(name).definition
      return node
    },
  }
}

describe.each(Object.entries(policies))('with visits %s', (state, policy) => {
  describe('keys', () => {
    testKeys(onWorkers(oneNode, policy))
  })
  describe('timers', () => {
    testTimers(onWorkers(oneNode, policy))
  })
  describe('keys on three nodes', () => {
    testKeys(onWorkers(threeNodes, policy), isFull ? 3 : 17)
  })

  test.each([
    ['a message or a transaction', compareChanges],
    ['an event', compareEvents],
    ['an upgrade', compareUpgrades],
  ])('states in %s', async (path, compare) => {
    const visits = countVisits()
    await compare(await restartingStore(policy), isFull ? 1 : 5)
    if (state === 'off' || path === 'an event') expect(visits() > 0).toBe(state === 'on')
  })

  test.each([
    ['one node', oneNode],
    ['three nodes', threeNodes],
  ])('the policy reaches the entities of %s', async (_, open) => {
    const visits = countVisits()
    const { node } = await onWorkers(open, policy)({ apps: [app] })
    for (const key of 'abcdefghi')
      expect(await node.entity(purse, key).ask('add', 1, { retry: true })).toBe(1)
    await node.advance(100)
    expect(visits()).toBe(state === 'on' ? 9 : 0)
  })
})
