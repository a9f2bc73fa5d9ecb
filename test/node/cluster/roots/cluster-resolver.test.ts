// Tests path resolution against a possibly stale state replica.
import { expect, test } from 'vitest'
import { ClusterResolver, waitingLookupsMax } from '../../../../node/cluster/roots/cluster-resolver.ts'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { threadEpochs } from '../../../../node/hosting/directory/cluster-directory.ts'
import { StateFixture } from '../../../runtime/cluster/state/state-fixture.ts'
import type { Home } from '../../../../transports/link/record.ts'

/** Members 1 to 3 are a, b and c; this one is a. */
class Desk {
  readonly town = new StateFixture('a', 'b', 'c')
  member = 1
  isLeaving = false
  isTold = true
  /** Pending council reads, completed by the test. */
  readonly questions: ((isKnown: boolean) => void)[] = []
  /** Whether the takeover has been queued. */
  hasHeard = true
  readonly takeovers = new Map<string, () => void>()
  readonly released: string[] = []
  readonly ends: unknown[] = []
  readonly guide = new ClusterResolver({
    facts: () => this.town.state,
    member: () => this.member,
    isServed: () => true,
    isAnnounced: () => this.isTold,
    isEntity: (path) => path.startsWith('soul/'),
    catchUp: (run) => this.questions.push(run),
    takeOver: (top, run) => {
      if (this.hasHeard) this.takeovers.set(top, run)
      return this.hasHeard
    },
    claim: () => Promise.resolve(7),
    release: (top, epoch) => this.released.push(`${top} ${epoch}`),
    isLeaving: () => this.isLeaving,
    tellEnd: (node, input) => this.ends.push([node, input]),
  })

  /** The results of a lookup so far. */
  ask(path: string): (Home | undefined)[] {
    const answers: (Home | undefined)[] = []
    this.guide.resolve(path, (home) => answers.push(home))
    return answers
  }
}

test('resolves a remote root and its descendants with a thread epoch', () => {
  const desk = new Desk()
  desk.town.claim(2, 'bank')
  const home = { top: 'bank', thread: -2, epoch: desk.town.epochOf('bank') * threadEpochs }
  expect(desk.ask('bank')).toEqual([home])
  expect(desk.ask('bank/till')).toEqual([home])
  expect(desk.questions).toEqual([])
})

test('gives no remote home for a local root, and waits for a takeover', () => {
  const desk = new Desk()
  desk.town.claim(1, 'own')
  expect(desk.ask('own')).toEqual([undefined])
  desk.town.claim(3, 'lost')
  desk.town.remove(3)
  desk.member = desk.town.state.home('lost')?.member ?? 0
  expect(desk.member).toBeGreaterThan(0)
  const answers = desk.ask('lost/child')
  expect([answers, [...desk.takeovers.keys()]]).toEqual([[], ['lost']])
  desk.takeovers.get('lost')?.()
  expect(answers).toEqual([undefined])
})

test('resolves to the new owner if this node is removed during a takeover', () => {
  const desk = new Desk()
  desk.town.claim(3, 'lost')
  desk.town.remove(3)
  desk.member = desk.town.state.home('lost')?.member ?? 0
  const other = 3 - desk.member
  const answers = desk.ask('lost')
  const [isOver] = desk.takeovers.values()
  // This node was removed before it could start it.
  desk.town.remove(desk.member)
  desk.member = 0
  isOver?.()
  expect(answers).toEqual([])
  desk.member = 4
  desk.guide.changed()
  expect(answers.map((home) => home?.thread)).toEqual([-other])
})

test('does not report a failed-over root missing before its takeover is queued', () => {
  const desk = new Desk()
  desk.town.claim(3, 'lost')
  desk.town.remove(3)
  desk.member = desk.town.state.home('lost')?.member ?? 0
  desk.hasHeard = false
  const answers = desk.ask('lost')
  expect(answers).toEqual([])
  desk.hasHeard = true
  desk.guide.changed()
  expect([answers, [...desk.takeovers.keys()]]).toEqual([[], ['lost']])
})

test('seek reports a name missing only after confirmation', () => {
  const desk = new Desk()
  const answers: unknown[] = []
  desk.guide.seek('quiet', (home) => answers.push(home))
  const hasty = desk.ask('quiet')
  for (const run of desk.questions.splice(0)) run(false)
  expect([answers, hasty]).toEqual([[], [undefined]])
  desk.guide.quorumReached()
  for (const run of desk.questions.splice(0)) run(true)
  expect(answers).toEqual([undefined])
  desk.guide.quorumReached()
  expect(desk.questions).toEqual([])
})

test('seek confirms that a stopped local root was not restarted elsewhere', () => {
  const desk = new Desk()
  desk.town.claim(1, 'own')
  const answers: (Home | undefined)[] = []
  desk.guide.seek('own', (home) => answers.push(home))
  for (const run of desk.questions.splice(0)) run(false)
  expect([answers, desk.ask('own')]).toEqual([[], [undefined]])
  desk.guide.quorumReached()
  const home = { top: 'own', epoch: desk.town.epochOf('own') }
  desk.town.do({ type: 'release', member: 1, homes: [home] })
  desk.town.claim(2, 'own')
  for (const run of desk.questions.splice(0)) run(true)
  expect(answers.map((found) => found?.thread)).toEqual([-2])
})

test('seek with a newer claim does not return the previous home', () => {
  const desk = new Desk()
  desk.town.claim(2, 'busy')
  const answers: (Home | undefined)[] = []
  desk.guide.seek('busy', (home) => answers.push(home), desk.guide.lastClaim() + 1)
  for (const run of desk.questions.splice(0)) run(false)
  expect(answers).toEqual([])
  desk.guide.quorumReached()
  const home = { top: 'busy', epoch: desk.town.epochOf('busy') }
  desk.town.do({ type: 'release', member: 2, homes: [home] })
  desk.town.claim(3, 'busy')
  for (const run of desk.questions.splice(0)) run(true)
  expect(answers.map((found) => found?.thread)).toEqual([-3])
})

test('catches up once on a miss and retries', () => {
  const desk = new Desk()
  const [late, never] = [desk.ask('late'), desk.ask('never')]
  expect([late, never, desk.questions.length]).toEqual([[], [], 2])
  desk.town.claim(2, 'late')
  for (const run of desk.questions) run(true)
  expect([late.map((home) => home?.thread), never]).toEqual([[-2], [undefined]])
  expect(desk.questions).toHaveLength(2)
})

test('waits for an unowned name to get an owner', () => {
  const desk = new Desk()
  desk.town.claim(3, 'waits', { onLoss: 'wait' })
  desk.town.remove(3)
  const answers = desk.ask('waits')
  desk.guide.changed()
  expect([answers, desk.questions]).toEqual([[], []])
  desk.town.do({ type: 'rehome', homes: [{ top: 'waits', epoch: desk.town.epochOf('waits') }], to: 2 })
  desk.guide.changed()
  desk.guide.changed()
  expect(answers.map((home) => home?.thread)).toEqual([-2])
})

test('resolves as not found when too many lookups are waiting', () => {
  const desk = new Desk()
  desk.member = 0
  const first = desk.ask('x')
  for (let count = 1; count < waitingLookupsMax; count++) desk.ask('x')
  expect([first, desk.ask('x')]).toEqual([[], [undefined]])
})

test('resolves an anonymous root to its origin node while that is a member', () => {
  const desk = new Desk()
  expect(desk.ask('b/counter$7/child')).toEqual([{ top: 'b/counter$7', thread: -2, epoch: 0 }])
  expect(desk.ask('a/counter$7')).toEqual([undefined])
  expect(desk.questions).toHaveLength(0)
  desk.town.remove(2)
  const answers = desk.ask('b/counter$7')
  expect([answers, desk.questions.length]).toEqual([[], 1])
  desk.questions[0]?.(true)
  expect(answers).toEqual([undefined])
})

/** An entity path in a shard that the member owns, with no handoff pending. */
function entityOf(desk: Desk, owner: number): string {
  const paths = Array.from({ length: 2_000 }, (_, index) => `soul/${index}`)
  const shards = desk.town.state.shards()
  return (
    paths.find((path) => shards[shardOf(path)]?.owner === owner && shards[shardOf(path)]?.from === 0) ?? ''
  )
}

/** Completes all pending shard handoffs. */
function shedAll({ town }: Desk): void {
  for (const { shard, epoch, from } of town.state.shards())
    if (from !== 0) town.do({ type: 'shed', member: from, shards: [{ shard, epoch }] })
}

test('resolves an entity to its shard owner', () => {
  const desk = new Desk()
  shedAll(desk)
  const [own, far] = [entityOf(desk, 1), entityOf(desk, 2)]
  expect([desk.ask(own), desk.guide.keeps(own)]).toEqual([[undefined], true])
  expect([desk.ask(far).map((home) => home?.thread), desk.guide.keeps(far)]).toEqual([[-2], false])
  expect(desk.guide.epochOf(far) / threadEpochs).toBe(desk.town.state.shards()[shardOf(far)]?.epoch)
})

test('raises the epoch of an entity after a shard handoff', () => {
  const desk = new Desk()
  desk.member = 3
  const passing = desk.town.state.shards().find(({ owner, from }) => owner === 2 && from === 1)?.shard
  const path = Array.from({ length: 2_000 }, (_, index) => `soul/${index}`).find(
    (one) => shardOf(one) === passing,
  )
  const [before] = desk.ask(path ?? '')
  shedAll(desk)
  const [after] = desk.ask(path ?? '')
  expect([before?.thread, after?.thread]).toEqual([-1, -2])
  expect(after?.epoch).toBeGreaterThan(before?.epoch ?? Infinity)
})

test('blocks activation in a held shard until release', () => {
  const desk = new Desk()
  shedAll(desk)
  const own = entityOf(desk, 1)
  desk.guide.hold(shardOf(own))
  const answers = desk.ask(own)
  expect([answers, desk.guide.keeps(own)]).toEqual([[], false])
  desk.guide.release()
  expect([answers, desk.guide.keeps(own)]).toEqual([[undefined], true])
})

test('defers lookups of local actors while leaving', () => {
  const desk = new Desk()
  desk.town.claim(1, 'own')
  desk.isLeaving = true
  expect(desk.ask('own')).toEqual([])
})

test('releases a name only with the matching epoch', () => {
  const desk = new Desk()
  desk.town.claim(1, 'own')
  desk.town.claim(2, 'far')
  const entry = (top: string, epoch: number): never => ({ top, epoch: epoch * threadEpochs + 3 }) as never
  desk.guide.released(entry('own', desk.town.epochOf('own') + 1))
  desk.guide.released(entry('far', desk.town.epochOf('far')))
  expect(desk.released).toEqual([])
  desk.guide.released(entry('own', desk.town.epochOf('own')))
  expect(desk.released).toEqual([`own ${desk.town.epochOf('own')}`])
})

test('sends termination notices only to known remote watchers', () => {
  const desk = new Desk()
  desk.town.claim(2, 'watcher')
  desk.town.claim(1, 'own')
  const exit = { cause: 'stopped' } as never
  expect(['watcher/x', 'own', 'unknown'].map((one) => desk.guide.tellEnd(one, 'gone', exit))).toEqual([
    true,
    false,
    false,
  ])
  expect(desk.ends).toEqual([[-2, { watcher: 'watcher/x', path: 'gone', exit }]])
})
