// Step-by-step tests of the failure monitor: heartbeats, grants, removals and cleanup.
import { expect, test } from 'vitest'
import { FailureMonitor } from '../../../../runtime/cluster/failure/failure-monitor.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import type { FailureDecision } from '../../../../runtime/cluster/failure/decision.ts'
import type { Heartbeat, FailureMessage } from '../../../../runtime/cluster/failure/failure-message.ts'

function stage(voters: readonly number[], members: readonly number[] = voters) {
  const clock = new ManualClock()
  const sent: (readonly [to: number, message: FailureMessage])[] = []
  const decisions: FailureDecision[] = []
  const lives: string[] = []
  const monitor = new FailureMonitor({
    self: 1,
    clock,
    random: seededRandom('sentinel'),
    send: (to, message) => sent.push([to, message]),
    onFrozen: () => lives.push(`frozen ${clock.now()}`),
    onThawed: () => lives.push(`thawed ${clock.now()}`),
    onDecision: (decision) => decisions.push(decision),
  })
  const view = (number: number, living: readonly number[]): void =>
    monitor.view({
      view: number,
      members: living.map((member) => ({ member, name: `n${member}`, isVoter: voters.includes(member) })),
    })
  view(1, members)
  monitor.start()
  return { clock, sent, decisions, lives, failureMonitor: monitor, view }
}

const beat = (member: number, sequence: number, over: Partial<Heartbeat> = {}): Heartbeat => ({
  type: 'beat',
  member,
  sequence,
  view: 1,
  lagMs: 0,
  isActing: true,
  heard: 1,
  heardMs: 0,
  opinions: [],
  ...over,
})

test('a sole voter holds a lease for as long as it leads', async () => {
  const { clock, lives, failureMonitor: monitor } = stage([1])
  await clock.advance(1_000)
  expect(monitor.lease.isValid).toBe(false)
  monitor.leads({ term: 1, grantsBeforeMs: clock.now() })
  await clock.advance(10_000)
  expect(lives).toEqual(['thawed 1000'])
  monitor.follows(undefined)
  await clock.advance(2_000)
  expect(lives).toEqual(['thawed 1000', 'frozen 12200'])
  monitor.close()
  expect(clock.pendingAlarms).toBe(0)
})

test('sends each peer a heartbeat every 200 ms with the last one received from it', async () => {
  const { clock, sent, failureMonitor: monitor } = stage([1, 2, 3])
  await clock.advance(150)
  monitor.receive(2, beat(2, 41))
  await clock.advance(800)
  const beats = sent.filter(([, { type }]) => type === 'beat')
  expect(beats.map(([to]) => to)).toEqual([2, 3, 2, 3, 2, 3, 2, 3, 2, 3])
  expect(beats.at(-2)).toMatchObject([2, { sequence: 5, heard: 41, heardMs: 750, isActing: false, view: 1 }])
  expect(beats.at(-1)).toMatchObject([3, { sequence: 5, heard: 0 }])
  monitor.close()
})

test('the leader grants heartbeats received before a confirmed round', async () => {
  const { clock, sent, lives, failureMonitor: monitor } = stage([1, 2, 3])
  monitor.leads({ term: 1, grantsBeforeMs: 0 })
  await clock.advance(100)
  monitor.receive(2, beat(2, 7))
  monitor.confirmed(50)
  expect(sent.filter(([, { type }]) => type === 'grant')).toEqual([])
  await clock.advance(50)
  monitor.receive(2, beat(2, 8, { heardMs: 800 }))
  monitor.receive(9, beat(9, 1))
  monitor.confirmed(120)
  expect(sent.filter(([, { type }]) => type === 'grant')).toEqual([[2, { type: 'grant', sequence: 7 }]])
  expect(lives).toEqual(['thawed 100'])
  // A member that cannot hear the leader would miss the grant too.
  monitor.confirmed(150)
  expect(sent.filter(([, { type }]) => type === 'grant')).toHaveLength(1)
  monitor.close()
})

test('a removal is decided once, and again only when it was refused or the member is gone', async () => {
  const { clock, decisions, failureMonitor: monitor, view } = stage([1], [1, 2, 3])
  monitor.leads({ term: 1, grantsBeforeMs: 0 })
  monitor.connected(2)
  monitor.connected(3)
  await clock.advance(4_700)
  expect(decisions.map(({ subject, judgement }) => [subject, judgement])).toEqual([
    [2, { act: 'remove', why: 'silent' }],
  ])
  monitor.refused(2)
  await clock.advance(200)
  expect(decisions.map(({ subject }) => subject)).toEqual([2, 2])
  view(2, [1, 3])
  await clock.advance(200)
  expect(decisions.map(({ subject, view: at }) => [subject, at])).toEqual([
    [2, 1],
    [2, 1],
    [3, 2],
  ])
  monitor.close()
  expect(clock.pendingAlarms).toBe(0)
})

test('the leader waits exactly until the lease of a crashed member expires', async () => {
  const { clock, decisions, failureMonitor: monitor } = stage([1], [1, 2])
  monitor.leads({ term: 1, grantsBeforeMs: 0 })
  await clock.advance(1_990)
  monitor.receive(2, beat(2, 9))
  monitor.confirmed(clock.now())
  monitor.redialFailed(2, 'refused')
  await clock.advance(400)
  expect(monitor.decisions).toMatchObject([{ subject: 2, judgement: { act: 'wait', why: 'gone' } }])
  const [waiting] = monitor.decisions
  await clock.advance(waiting!.leaseOverMs - clock.now() - 1)
  expect(decisions).toEqual([])
  await clock.advance(2)
  expect(decisions).toMatchObject([{ subject: 2, judgement: { act: 'remove', why: 'gone' } }])
  expect(Math.floor(decisions[0]!.atMs - waiting!.leaseOverMs)).toBe(0)
  monitor.close()
})

test('answers pings and ignores probes for non-members', () => {
  const { sent, failureMonitor: monitor } = stage([1, 2, 3])
  monitor.receive(2, { type: 'ping', nonce: 5 })
  monitor.receive(2, { type: 'probe', subject: 3, nonce: 6 })
  monitor.receive(2, { type: 'probe', subject: 8, nonce: 7 })
  monitor.receive(8, { type: 'ping', nonce: 9 })
  expect(sent).toEqual([
    [2, { type: 'pong', nonce: 5 }],
    [3, { type: 'ping', nonce: 1 }],
  ])
  monitor.receive(3, { type: 'pong', nonce: 1 })
  expect(sent.at(-1)).toEqual([2, { type: 'alive', subject: 3, nonce: 6 }])
  monitor.close()
})
