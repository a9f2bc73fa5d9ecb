// Tests worker replacement and liveness checks.
import { describe, expect, test } from 'vitest'
import { WorkerPool, endMsMax, threadsMax } from '../../../../node/hosting/threads/worker-pool.ts'
import { CommitFlags } from '../../../../node/hosting/root-moves/thread/commit-flags.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { MemoryThreads } from '../../../../scenarios/testing/memory-threads.ts'
import { Runtime } from '../../../../runtime/runtime.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { threadStallMsDefault, threadStartMsMax } from '../../../../node/hosting/threads/stall-detector.ts'
import { SupervisionTree } from '../../../../supervisors/tree.ts'
import type { RunThread } from '../../../../scenarios/testing/memory-threads.ts'

const failed = new Fault('file-unloadable', 'Cannot load: no', { hint: 'Fix it.' })

class Camp {
  readonly clock: ManualClock = new ManualClock()
  readonly threads: MemoryThreads
  readonly workerPool: WorkerPool
  readonly runtime: Runtime
  readonly started: number[] = []
  readonly lost: (readonly [id: number, slot: number, code: string])[] = []
  readonly pinged: number[] = []
  /** The wires that each thread was given to others. */
  readonly wired: string[] = []
  /** Whether pings are answered. */
  answers = false

  constructor(run: RunThread = async ({ turn }) => turn()) {
    const { clock } = this
    const random = seededRandom(1)
    this.runtime = new Runtime({ name: 'camp', clock, random, supervision: new SupervisionTree() })
    this.threads = new MemoryThreads({
      clock,
      random,
      run: async (inside, contracts) => {
        inside.onConnect((other) => void this.wired.push(`${inside.request.id}-${other}`))
        await run({ ...inside, turn: () => inside.turn() }, contracts)
      },
    })
    const options = {
      name: 'camp',
      strict: false,
      journal: false,
      decisions: new CommitFlags().words,
      load: () => [],
    }
    this.workerPool = new WorkerPool(this.threads, this.runtime.host, options, {
      started: ({ id }) => void this.started.push(id),
      lost: (member, why) => {
        this.lost.push([member.id, member.slot, why.code])
        this.workerPool.replace(member)
      },
      ping: async (id) => {
        this.pinged.push(id)
        if (!this.answers) throw new Error('no answer')
      },
    })
  }

  /** Starts a pool of ready workers. */
  async open(count: number): Promise<void> {
    const opened = this.workerPool.open(count)
    for (const { id } of this.workerPool.members) this.workerPool.ready(id, undefined)
    await opened
    await this.clock.settle()
  }

  get slots(): (readonly [id: number, slot: number])[] {
    return this.workerPool.members.map(({ id, slot }) => [id, slot])
  }
}

test('starts the requested workers, fully connected', async () => {
  const camp = new Camp()
  await camp.open(2)
  expect(camp.slots).toEqual([
    [1, 1],
    [2, 2],
  ])
  expect(camp.workerPool.serving.map(({ id }) => id)).toEqual([1, 2])
  expect(camp.started).toEqual([1, 2])
  expect(camp.wired.toSorted()).toEqual(['1-2', '2-1'])
})

describe('the successor of a lost thread', () => {
  test('starts at once in its slot', async () => {
    const camp = new Camp()
    await camp.open(2)
    camp.threads.kill(1)
    await camp.clock.settle()
    expect(camp.lost).toEqual([[1, 1, 'thread-crashed']])
    expect(camp.slots).toEqual([
      [2, 2],
      [3, 1],
    ])
    expect(camp.wired).toContain('3-2')
    expect([camp.workerPool.replaced, [...camp.workerPool.replacedIn]]).toEqual([1, [[1, 1]]])
  })

  test('has the same kind', async () => {
    const camp = new Camp()
    await camp.open(1)
    const alone = camp.workerPool.add('dedicated')
    expect([alone.slot, alone.kind]).toEqual([2, 'dedicated'])
    camp.threads.kill(alone.id)
    await camp.clock.settle()
    expect(camp.workerPool.inSlot(2)?.kind).toBe('dedicated')
    expect(camp.workerPool.inSlot(1)?.kind).toBe('shared')
  })
})

describe('an unresponsive thread', () => {
  test('is pinged and then terminated, without affecting others', async () => {
    const camp = new Camp()
    await camp.open(2)
    await camp.clock.advance(5_000)
    expect([camp.pinged, camp.lost]).toEqual([[], []])
    camp.threads.freeze(2)
    await camp.clock.advance(threadStallMsDefault / 2)
    expect(camp.lost).toEqual([])
    await camp.clock.advance(threadStallMsDefault)
    expect(camp.pinged).toEqual([2])
    expect(camp.lost).toEqual([[2, 2, 'thread-stalled']])
    expect(camp.threads.alive).toEqual([1, 3])
  })

  test('survives if it responds', async () => {
    const camp = new Camp()
    camp.answers = true
    await camp.open(1)
    camp.threads.freeze(1)
    await camp.clock.advance(20_000)
    expect(camp.lost).toEqual([])
    expect(camp.pinged.length).toBeGreaterThan(10)
  })

  test('survives if it resumes in time', async () => {
    const camp = new Camp()
    await camp.open(1)
    camp.threads.freeze(1)
    await camp.clock.advance(threadStallMsDefault - 100)
    camp.threads.thaw(1)
    await camp.clock.advance(5_000)
    expect(camp.lost).toEqual([])
  })

  test('gets a longer timeout before its first turn', async () => {
    const camp = new Camp(async () => undefined)
    camp.workerPool.open(1).catch(() => undefined)
    camp.threads.freeze(1)
    await camp.clock.advance(threadStartMsMax - 1_000)
    expect(camp.lost).toEqual([])
    await camp.clock.advance(2_000)
    expect(camp.lost).toEqual([[1, 1, 'thread-stalled']])
  })
})

test('reports a startup failure to callers awaiting readiness', async () => {
  const camp = new Camp()
  camp.workerPool.open(2).catch(() => undefined)
  const [one, two] = camp.workerPool.serving.map(({ ready }) => ready.promise)
  camp.workerPool.ready(1, failed)
  camp.threads.kill(2)
  await expect(one).rejects.toBe(failed)
  await expect(two).rejects.toMatchObject({ code: 'thread-crashed' })
})

test('a thread that fails to load modules is neither used nor restarted in a loop', async () => {
  const camp = new Camp()
  await camp.open(1)
  camp.threads.kill(1)
  await camp.clock.settle()
  expect(camp.slots).toEqual([[2, 1]])
  camp.workerPool.ready(2, failed)
  await camp.clock.advance(60_000)
  expect(camp.started).toEqual([1, 2])
})

test('enforces the thread limit', async () => {
  const camp = new Camp()
  await camp.open(threadsMax)
  expect(() => camp.workerPool.add('dedicated')).toThrow(expect.objectContaining({ code: 'threads-full' }))
  expect(camp.workerPool.members).toHaveLength(threadsMax)
})

describe('a thread whose wire is closed', () => {
  test('has a grace period to exit', async () => {
    const camp = new Camp()
    await camp.open(1)
    camp.workerPool.expectEnd(camp.workerPool.inSlot(1)!)
    await camp.clock.advance(endMsMax / 2)
    camp.threads.kill(1)
    await camp.clock.advance(endMsMax)
    expect(camp.lost).toEqual([[1, 1, 'thread-crashed']])
  })

  test('is ended if it does not', async () => {
    const camp = new Camp()
    await camp.open(1)
    camp.workerPool.expectEnd(camp.workerPool.inSlot(1)!)
    await camp.clock.advance(endMsMax)
    expect(camp.lost).toEqual([[1, 1, 'thread-lost']])
    expect(camp.threads.alive).toEqual([2])
  })
})

test('reports a terminated thread as lost once', async () => {
  const camp = new Camp()
  await camp.open(1)
  const member = camp.workerPool.inSlot(1)!
  const ends = [camp.workerPool.terminate(member, failed), camp.workerPool.terminate(member, failed)]
  camp.threads.kill(1)
  await Promise.all(ends)
  await camp.clock.settle()
  expect(camp.lost).toEqual([[1, 1, 'file-unloadable']])
})

test('closing the pool reports no losses and leaks nothing', async () => {
  const camp = new Camp()
  await camp.open(3)
  await camp.workerPool.close()
  await camp.clock.advance(10_000)
  expect([camp.lost, camp.workerPool.members, camp.threads.alive]).toEqual([[], [], []])
  expect(camp.clock.pendingAlarms).toBe(0)
})
