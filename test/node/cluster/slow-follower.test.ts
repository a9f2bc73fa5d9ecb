// Tests a lagging follower that receives a ref before it has applied the root's claim.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import type { Ref } from 'troupe'

const relay = defineActor('relay', {
  state: () => ({ heard: [] as string[] }),
  on: {
    /** Forwards a message to the ref in the payload. */
    pass(self, [word, to]: readonly [string, Ref | undefined]) {
      self.state.heard.push(word)
      to?.tell('pass', [`${word} by way of another`, undefined])
    },
    heard: (self) => self.state.heard,
  },
})

test('holds a message until the receiver knows the root it refers to', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'])
  await cluster.until(() =>
    [a, b, c].every((one) => one!.cluster.facts.memberCount === 3 && one!.cluster.mayAct),
  )
  expect(a!.cluster.councilClient.council.role).toBe('leader')
  const near = await cluster.through(b!.node.spawn(relay, 'near'))
  await cluster.until(() => c!.cluster.knows('near'))
  const remote = c!.node.find('near')!
  remote.tell('pass', ['before', undefined])
  await cluster.advance(20)
  // Node b is partitioned from the leader but not from c.
  const heal = cluster.network.partition({ from: ['a'], to: ['b'], flavour: 'drop', isOneWay: true })
  const late = await cluster.through(c!.node.spawn(relay, 'late'))
  remote.tell('pass', ['after', late])
  remote.tell('pass', ['at last', undefined])
  await cluster.advance(50)
  expect(b!.cluster.knows('late')).toBe(false)
  expect(await cluster.through(near.ask('heard'))).toEqual(['before'])
  heal()
  await cluster.until(() => b!.cluster.knows('late'))
  await cluster.advance(20)
  expect(await cluster.through(near.ask('heard'))).toEqual(['before', 'after', 'at last'])
  expect(await cluster.through(late.ask('heard'))).toEqual(['after by way of another'])
  expect(b!.node.runtime.host.deadLetters.list()).toEqual([])
})
