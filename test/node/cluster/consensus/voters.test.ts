// Tests management of the voter set.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { voterIdOf } from '../../../../node/cluster/consensus/voter-id.ts'
import { StateFixture } from '../../../runtime/cluster/state/state-fixture.ts'
import { voteKeptMs, VoterManager } from '../../../../node/cluster/consensus/voters.ts'
import type { Council, VoterChange } from '../../../../runtime/cluster/council/council.ts'

const voterId = (name: string): number => voterIdOf(`peer-${name}`)

class Parliament {
  readonly clock = new ManualClock()
  readonly town: StateFixture
  voters: number[]
  role = 'leader'
  readonly changes: string[] = []
  underWay = 0
  readonly #names: Map<number, string>
  readonly look: () => void

  constructor(names: string, voting: string) {
    this.town = new StateFixture(...names)
    this.#names = new Map([...names, 'z'].map((name) => [voterId(name), name]))
    this.voters = [...voting].map(voterId)
    const voters = new VoterManager({
      clock: this.clock,
      facts: () => this.town.state,
      council: () => this as unknown as Council,
    })
    this.look = () => voters.reconcile()
  }

  get leader(): number {
    return voterId('a')
  }

  async changeVoters(change: VoterChange): Promise<void> {
    expect(++this.underWay).toBe(1)
    await Promise.resolve()
    this.underWay--
    const [act, one] = 'add' in change ? (['+', change.add] as const) : (['-', change.remove] as const)
    this.changes.push(act + (this.#names.get(one) ?? '?'))
    this.voters = act === '+' ? [...this.voters, one] : this.voters.filter((voter) => voter !== one)
  }
}

test('grows from one voter to three in consecutive changes', async () => {
  const parliament = new Parliament('abc', 'a')
  parliament.look()
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes.toSorted()).toEqual(['+b', '+c'])
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.voters).toHaveLength(3)
})

test('keeps one voter with two nodes', async () => {
  const parliament = new Parliament('ab', 'a')
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes).toEqual([])
})

test('removes a voter that left immediately', async () => {
  const parliament = new Parliament('abc', 'abc')
  parliament.town.do({ type: 'leave', number: 3, atMs: 1 })
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes[0]).toBe('-c')
})

test('keeps an absent voter for ten minutes', async () => {
  const parliament = new Parliament('abc', 'abc')
  parliament.town.remove(3)
  parliament.look()
  await parliament.clock.advance(voteKeptMs - 1)
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes).toEqual([])
  await parliament.clock.advance(1)
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes[0]).toBe('-c')
})

test('immediately removes a voter replaced by a node with other keys', async () => {
  const parliament = new Parliament('abc', 'abc')
  parliament.town.remove(3)
  parliament.town.join('c', { peer: 'peer-z', uid: 'another' })
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes[0]).toBe('-c')
})

test('resets the grace period when the voter returns or the leader changes', async () => {
  const parliament = new Parliament('abc', 'abc')
  parliament.town.remove(3)
  parliament.look()
  await parliament.clock.advance(voteKeptMs - 1)
  parliament.role = 'follower'
  parliament.look()
  parliament.role = 'leader'
  parliament.look()
  await parliament.clock.advance(voteKeptMs - 1)
  parliament.town.join('c', { uid: 'another' })
  parliament.look()
  const [number = 0] = [...parliament.town.state.members()].slice(-1).map((one) => one.number)
  parliament.town.remove(number)
  parliament.look()
  await parliament.clock.advance(2)
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes).toEqual([])
})

test('a follower changes nothing', async () => {
  const parliament = new Parliament('abc', 'a')
  parliament.role = 'follower'
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes).toEqual([])
})

test('removes a dead voter before a draining one', async () => {
  const parliament = new Parliament('abc', 'abc')
  parliament.town.do({ type: 'remove', number: 3, decision: { why: 'killed', atMs: 1, by: 1, facts: [] } })
  parliament.town.do({ type: 'drain', number: 2 })
  parliament.look()
  parliament.look()
  await parliament.clock.settle()
  expect(parliament.changes).toEqual(['-c', '-b'])
})
