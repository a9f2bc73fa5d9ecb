import { expect, test, vi } from 'vitest'
import { HandoffOutcomes } from '../../../../node/hosting/shard-handoff/handoff-outcomes.ts'
import { NodeDirectory } from '../../../../node/hosting/directory/node-directory.ts'

const handoff = { shard: 0, epoch: 5 }

/** What two listeners hear once the replica has this entry for the shard. */
function heardAfter(entry, how: 'change' | 'snapshot') {
  const [shards, watchers, heard] = [[{ epoch: 3 }], {}, []]
  const outcomes = new HandoffOutcomes({
    facts: { shards: () => shards },
    watch: (change, snapshot) => Object.assign(watchers, { change, snapshot }),
  })
  for (const listener of [1, 2]) outcomes.whenEnded(handoff, (outcome) => heard.push({ listener, outcome }))
  shards[0] = entry
  watchers[how]()
  watchers.change()
  return heard
}

test.for([
  [{ epoch: 4, writerEpoch: 3 }, undefined, undefined],
  [{ epoch: 5, from: 1 }, undefined, undefined],
  [{ epoch: 5, from: 0 }, 'completed', 'completed'],
  [{ epoch: 6, writerEpoch: 5 }, 'completed', 'completed'],
  [{ epoch: 9, writerEpoch: 5 }, 'completed', 'completed'],
  [{ epoch: 6 }, 'cancelled', 'cancelled'],
  [{ epoch: 6, writerEpoch: 3 }, 'cancelled', 'cancelled'],
  [{ epoch: 7, writerEpoch: 3 }, 'cancelled', 'cancelled'],
  [{ epoch: 6, writerEpoch: 6 }, 'cancelled', 'unknown'],
])('%o means %s after a change, and %s after a snapshot', ([entry, afterChange, afterSnapshot]) => {
  expect(heardAfter(entry, 'change')[0]?.outcome).toBe(afterChange)
  expect(heardAfter(entry, 'snapshot')[0]?.outcome).toBe(afterSnapshot)
})

test('a commit calls each listener once in order, and a cancellation in reverse', () => {
  expect(heardAfter({ epoch: 5, from: 0 }, 'change')).toMatchObject([{ listener: 1 }, { listener: 2 }])
  expect(heardAfter({ epoch: 6 }, 'change')).toMatchObject([{ listener: 2 }, { listener: 1 }])
})

test('after a cancellation, a mailbox that is still arriving from a worker waits for its entity to stop', async () => {
  const mail = [{ to: { path: 'list/a' } }]
  const endpoint = { runtime: { host: { clock: { later: (run) => run() } } } }
  const directory = new NodeDirectory(() => ({ endpoint, handoffMail: { storedFor: () => mail } }))
  directory.clusterDirectory = { keeps: () => true, catchUp: (run) => run() }
  const gone = Promise.withResolvers()
  vi.spyOn(directory.homes, 'get').mockReturnValue({ whenGone: (run) => gone.promise.then(run) })
  const awaken = vi.spyOn(directory, 'awaken').mockReturnValue()
  directory.deliverHandoffMail('list/a')
  expect(awaken).not.toHaveBeenCalled()
  gone.resolve()
  await gone.promise
  expect(awaken).toHaveBeenCalledOnce()
})
