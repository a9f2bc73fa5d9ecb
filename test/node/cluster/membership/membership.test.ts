// Tests join and leave faults and timeouts.
import { expect, test } from 'vitest'
import { joinMsMax, Membership } from '../../../../node/cluster/membership/membership.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import type { CommandResult } from '../../../../runtime/cluster/commands/result.ts'

function membershipOf(propose: () => Promise<CommandResult>): { clock: ManualClock; membership: Membership } {
  const clock = new ManualClock()
  const self = { peer: 'a', name: 'a', kind: 'trusted' as const, labels: [], addresses: [], hosts: [] }
  const parts = {
    clock,
    self: () => self,
    version: async () => 3,
    uid: () => '00',
    numberOf: () => 0,
    isAlone: () => false,
    propose,
  }
  return { clock, membership: new Membership(parts) }
}

test('fails a join with "cluster-unreachable" after a minute without a council', async () => {
  const nobody = (): Promise<CommandResult> =>
    Promise.reject(new Fault('council-unreachable', 'Cannot decide: there is no leader', { hint: 'Wait.' }))
  const { clock, membership } = membershipOf(nobody)
  const joined = membership.join().catch((fault: unknown) => fault)
  await clock.advance(joinMsMax + 1_000)
  expect(await joined).toMatchObject({ code: 'cluster-unreachable' })
})

test('reports a rejection immediately with its code', async () => {
  const { membership } = membershipOf(() =>
    Promise.resolve({ type: 'refused', code: 'member-revoked', why: 'its keys are kept out' }),
  )
  await expect(membership.join()).rejects.toMatchObject({ code: 'member-revoked' })
})

test('bounds the wait for a leave', async () => {
  const { clock, membership } = membershipOf(() => new Promise(() => undefined))
  let isOver = false
  void membership.leave(1).then(() => (isOver = true))
  await clock.advance(3_000)
  expect(isOver).toBe(true)
})
