// Homes in the cluster state: claims, epochs, colocation and failover.
import { expect, test } from 'vitest'
import { homesBytesMax, specBytesMax } from '../../../../runtime/cluster/state/home.ts'
import { claimOf, StateFixture } from './state-fixture.ts'

test('the first claim of a name wins and the second gets the owner', () => {
  const fixture = new StateFixture('a', 'b')
  expect(fixture.claim(1, 'r')).toEqual({ type: 'claimed', epoch: 1 })
  expect(fixture.claim(2, 'r')).toEqual({ type: 'taken', home: { top: 'r', member: 1, epoch: 1 } })
  expect(fixture.claim(1, 'r')).toMatchObject({ type: 'taken' })
})

test('a retried claim with the same ticket gets the same result', () => {
  const fixture = new StateFixture('a', 'b')
  const again = { type: 'claim', member: 1, claims: [claimOf('r', 77)] } as const
  expect(fixture.do(again)).toEqual(fixture.do(again))
  expect(fixture.changes).toEqual([])
  expect(fixture.do({ ...again, member: 2 })).toMatchObject({ results: [{ type: 'taken' }] })
})

test('claims in a batch succeed or fail independently, in order', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(2, 'x')
  const claims = ['r', 'x', 'r/s', 'x/y', 'r'].map((top, ticket) => claimOf(top, ticket))
  const answer = fixture.do({ type: 'claim', member: 1, claims })
  if (answer.type !== 'claims') throw new Error('The claims were refused')
  expect(answer.results.map(({ type }) => type)).toEqual(['claimed', 'taken', 'claimed', 'refused', 'taken'])
})

test('a released and reclaimed name has a higher epoch', () => {
  const fixture = new StateFixture('a')
  fixture.claim(1, 'r')
  fixture.claim(1, 's')
  const epoch = fixture.epochOf('r')
  expect(fixture.do({ type: 'release', member: 1, homes: [{ top: 'r', epoch }] })).toEqual({
    type: 'counted',
    count: 1,
  })
  expect(fixture.at('r')).toBeUndefined()
  fixture.claim(1, 'r')
  expect(fixture.epochOf('r')).toBeGreaterThan(epoch)
})

test('only the owner at the current epoch can release a root', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'r')
  const none = { type: 'counted', count: 0 }
  expect(fixture.do({ type: 'release', member: 2, homes: [{ top: 'r', epoch: 1 }] })).toEqual(none)
  expect(fixture.do({ type: 'release', member: 1, homes: [{ top: 'r', epoch: 2 }] })).toEqual(none)
  expect(fixture.at('r')).toBe('a')
})

test('rejects a claim that would split nested roots, from above or below', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'bank/ada')
  const split = { type: 'refused', code: 'place-split', home: { top: 'bank/ada', member: 1, epoch: 1 } }
  expect(fixture.claim(2, 'bank')).toMatchObject(split)
  expect(fixture.claim(2, 'bank/ada/audit')).toMatchObject(split)
  expect(fixture.claim(2, 'bank/adam')).toMatchObject({ type: 'claimed' })
  expect(fixture.claim(1, 'bank')).toMatchObject({ code: 'place-split', home: { top: 'bank/adam' } })
})

test('a move is a compare-and-swap and must include colocated roots', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'r')
  fixture.claim(1, 'r/s')
  const [r, s] = [
    { top: 'r', epoch: 1 },
    { top: 'r/s', epoch: 2 },
  ]
  expect(fixture.do({ type: 'rehome', homes: [r], to: 2 })).toMatchObject({ code: 'place-split' })
  expect(fixture.do({ type: 'rehome', homes: [s], to: 2 })).toMatchObject({ code: 'place-split' })
  expect(fixture.do({ type: 'rehome', homes: [r, { ...s, epoch: 1 }], to: 2 })).toMatchObject({
    code: 'home-stale',
    home: { top: 'r/s', member: 1, epoch: 2 },
  })
  expect(fixture.do({ type: 'rehome', homes: [r, r], to: 2 })).toMatchObject({ code: 'home-stale' })
  expect(fixture.do({ type: 'rehome', homes: [r, s], to: 2 })).toEqual({ type: 'rehomed', epochs: [3, 4] })
  expect([fixture.at('r'), fixture.at('r/s')]).toEqual(['b', 'b'])
  expect(fixture.do({ type: 'rehome', homes: [r, s], to: 1 })).toMatchObject({ code: 'home-stale' })
  expect(fixture.do({ type: 'rehome', homes: [{ top: 'nobody', epoch: 1 }], to: 1 })).not.toHaveProperty(
    'home',
  )
})

test('a member that is draining takes no new roots, and keeps those it has', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'r')
  fixture.do({ type: 'drain', number: 1 })
  expect(fixture.claim(1, 's')).toMatchObject({ code: 'member-draining' })
  fixture.claim(2, 't')
  const to = { type: 'rehome', homes: [{ top: 't', epoch: fixture.epochOf('t') }], to: 1 } as const
  expect(fixture.do(to)).toMatchObject({ code: 'member-draining' })
  expect(fixture.at('r')).toBe('a')
  fixture.do({ type: 'up', number: 1 })
  expect(fixture.claim(1, 's')).toMatchObject({ type: 'claimed' })
})

test('roots of a lost member fail over, wait or stop according to their policy', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'goes')
  fixture.claim(1, 'waits', { onLoss: 'wait' })
  fixture.claim(1, 'stops', { onLoss: 'stop' })
  fixture.remove(1)
  expect(fixture.moves).toEqual(['stops stopped 1>0', 'goes lost 1>2', 'waits lost 1>0'])
  expect(fixture.state.ended()[0]).toMatchObject({ rehomed: 1, waiting: 1, stopped: 1 })
  expect([fixture.at('goes'), fixture.at('waits'), fixture.at('stops')]).toEqual(['b', 'nobody', undefined])
})

test('a failed-over root settles when its member confirms it', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'r')
  expect(fixture.state.home('r')?.isSettled).toBe(true)
  fixture.remove(1)
  expect(fixture.state.home('r')?.isSettled).toBe(false)
  const mark = { top: 'r', epoch: fixture.epochOf('r') }
  expect(fixture.do({ type: 'settle', member: 2, homes: [mark] })).toMatchObject({ count: 1 })
  expect(fixture.state.home('r')?.isSettled).toBe(true)
  expect(fixture.do({ type: 'settle', member: 2, homes: [mark] })).toMatchObject({ count: 0 })
})

test('a waiting root goes only to a member with the same node name that is up and hosts it', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'r', { onLoss: 'wait' })
  fixture.remove(1)
  fixture.join('c')
  fixture.do({ type: 'up', number: 3 })
  expect(fixture.at('r')).toBe('nobody')
  fixture.join('a', { uid: 'uid-2', hosts: [] })
  fixture.do({ type: 'up', number: 4 })
  expect(fixture.at('r')).toBe('nobody')
  fixture.do({ type: 'update', number: 4, hosts: ['counter@1'] })
  expect(fixture.moves).toEqual(['r found 0>4'])
})

test('colocated roots wait with a waiting root, but not with a stopped one', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'w', { onLoss: 'wait' })
  fixture.claim(1, 'w/child')
  fixture.claim(1, 's', { onLoss: 'stop' })
  fixture.claim(1, 's/child')
  fixture.remove(1)
  expect([fixture.at('w/child'), fixture.at('s/child')]).toEqual(['nobody', 'b'])
  expect(fixture.claim(2, 'w/other')).toMatchObject({ code: 'place-split', home: { top: 'w', member: 0 } })
})

test('releasing a waiting root lets its colocated roots fail over', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'w', { onLoss: 'wait' })
  fixture.claim(1, 'w/child')
  fixture.remove(1)
  fixture.do({ type: 'release', member: 0, homes: [{ top: 'w', epoch: fixture.epochOf('w') }] })
  expect(fixture.moves).toEqual(['w released 0>0', 'w/child found 0>2'])
})

test('an unhosted root waits for a host, and prefers the same version to a newer one', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(1, 'r', { definition: 'rare@2' })
  fixture.remove(1)
  expect(fixture.at('r')).toBe('nobody')
  fixture.do({ type: 'update', number: 2, hosts: ['rare@1'] })
  expect(fixture.at('r')).toBe('nobody')
  fixture.do({ type: 'update', number: 2, hosts: ['rare@10'] })
  expect(fixture.at('r')).toBe('b')
  fixture.claim(2, 's', { definition: 'rare@2' })
  fixture.join('c', { hosts: ['rare@3'] })
  fixture.join('d', { hosts: ['rare@2'] })
  fixture.do({ type: 'up', number: 3 })
  fixture.do({ type: 'up', number: 4 })
  fixture.remove(2)
  expect([fixture.at('r'), fixture.at('s')]).toEqual(['d', 'd'])
})

test('lost roots are spread over those that are up, and none goes to a developer machine or a relay', () => {
  const fixture = new StateFixture('a', 'b', 'c', 'd')
  fixture.join('laptop', { kind: 'local' })
  fixture.join('relay', { kind: 'proxy' })
  fixture.join('late')
  for (const number of [5, 6]) fixture.do({ type: 'up', number })
  for (let root = 0; root < 90; root++) fixture.claim(1, `root-${root}`)
  fixture.remove(1)
  expect([2, 3, 4, 5, 6, 7].map((number) => fixture.state.homeCountOf(number))).toEqual([30, 30, 30, 0, 0, 0])
})

test('a busy member gets fewer of the lost roots', () => {
  const fixture = new StateFixture('a', 'b', 'c')
  fixture.do({ type: 'update', number: 2, load: 0.2 })
  for (let root = 0; root < 90; root++) fixture.claim(1, `root-${root}`)
  fixture.remove(1)
  const [busy, idle] = [2, 3].map((number) => fixture.state.homeCountOf(number))
  expect(busy).toBeGreaterThan(0)
  expect(busy).toBeLessThan(idle!)
})

test('limits the total size of homes', () => {
  const fixture = new StateFixture('a')
  const spec = new Uint8Array(specBytesMax)
  let count = 0
  while (fixture.claim(1, `r${count}`, { spec }).type === 'claimed') count++
  expect(count).toBe(Math.floor(homesBytesMax / (specBytesMax + 64 + 5 + 9 + 1)))
  expect(fixture.claim(1, 'more', { spec })).toMatchObject({ code: 'homes-full' })
  fixture.do({ type: 'release', member: 1, homes: [{ top: 'r0', epoch: 1 }] })
  expect(fixture.claim(1, 'more', { spec })).toMatchObject({ type: 'claimed' })
})

test('a path belongs to the root with the longest prefix', () => {
  const fixture = new StateFixture('a')
  fixture.claim(1, 'bank')
  fixture.claim(1, 'bank/ada')
  expect(fixture.state.under('bank/ada/audit/1')?.top).toBe('bank/ada')
  expect(fixture.state.under('bank/adam')?.top).toBe('bank')
  expect(fixture.state.under('banker')).toBeUndefined()
})
