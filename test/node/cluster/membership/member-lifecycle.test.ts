// Tests removal and rejoining of a member.
import { expect, test } from 'vitest'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { joinRetryMs } from '../../../../node/cluster/membership/membership.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { MemberLifecycle } from '../../../../node/cluster/membership/member-lifecycle.ts'
import type { CommandResult } from '../../../../runtime/cluster/commands/result.ts'
import type { Command } from '../../../../runtime/cluster/commands/command.ts'
import type { MemberLifecycleDeps } from '../../../../node/cluster/membership/member-lifecycle.ts'

class Bench {
  readonly clock = new ManualClock()
  readonly heard: string[] = []
  readonly joins: string[] = []
  answer: () => Promise<CommandResult> = () =>
    Promise.resolve({ type: 'refused', code: 'member-revoked', why: 'its keys are kept out' })
  readonly standing: MemberLifecycle

  constructor() {
    const propose = (command: Command): Promise<CommandResult> => {
      if (command.type === 'join') this.joins.push(command.uid)
      return this.answer()
    }
    // Omitted members are unused before joining.
    const parts = {
      clock: this.clock,
      random: seededRandom('standing'),
      name: 'a',
      kind: 'trusted',
      labels: [],
      transport: { peer: 'a', addresses: [] },
      definitions: { list: () => [] },
      runtime: { host: {} },
      councilClient: {
        facts: { memberByUid: () => undefined },
        proposals: { propose },
        close: async () => {},
      },
      note: (kind: string) => this.heard.push(kind),
      expelled: () => this.heard.push('disown'),
      returned: () => Promise.resolve(),
      leaseChanged: () => this.heard.push('lease'),
    }
    this.standing = new MemberLifecycle(parts as unknown as MemberLifecycleDeps)
  }
}

test('a non-member has no lease', () => {
  const { standing } = new Bench()
  expect([standing.member, standing.mayAct, standing.untilMs]).toEqual([0, false, -Infinity])
  expect(standing.uid).toMatch(/^[0-9a-f]{32}$/)
})

test('a removed node drops its state, then rejoins with a new uid', async () => {
  const bench = new Bench()
  const before = bench.standing.uid
  bench.standing.expel()
  expect(bench.heard).toEqual(['node-expelled', 'disown', 'lease'])
  const { uid } = bench.standing
  await bench.clock.settle()
  expect(bench.joins).toEqual([uid])
  expect(uid).not.toBe(before)
})

test('a revoked node does not retry', async () => {
  const bench = new Bench()
  bench.standing.expel()
  await bench.clock.advance(20 * joinRetryMs)
  expect(bench.joins).toHaveLength(1)
  expect(bench.standing.health).toMatchObject({ status: 'failed', fault: { code: 'member-revoked' } })
})

test('changes uid again if removed before the join is confirmed', async () => {
  const bench = new Bench()
  const revoked = bench.answer
  bench.answer = () => {
    if (bench.joins.length > 1) return revoked()
    return Promise.resolve({ type: 'refused', code: 'member-ended', why: 'this process was member 5' })
  }
  bench.standing.expel()
  await bench.clock.advance(20 * joinRetryMs)
  expect(new Set(bench.joins).size).toBe(2)
  expect(bench.joins).toHaveLength(2)
})

test('retries joining until shutdown', async () => {
  const bench = new Bench()
  bench.answer = () =>
    Promise.reject(new Fault('council-unreachable', 'Cannot decide: there is no leader', { hint: 'Wait.' }))
  bench.standing.expel()
  await bench.clock.advance(300_000)
  expect(bench.joins.length).toBeGreaterThan(100)
  const { length } = bench.joins
  bench.standing.close()
  await bench.clock.advance(300_000)
  expect(bench.joins.length).toBeLessThanOrEqual(length + 1)
})

test('does not rejoin while leaving', async () => {
  const bench = new Bench()
  bench.standing.beginLeave()
  bench.standing.expel()
  await bench.clock.advance(20 * joinRetryMs)
  expect([bench.joins, bench.standing.isLeaving]).toEqual([[], true])
})

test('a non-member does not publish addresses', async () => {
  const bench = new Bench()
  bench.answer = () => Promise.reject(new Error('unexpected request'))
  expect(await bench.standing.publishAddresses()).toBe(true)
})
