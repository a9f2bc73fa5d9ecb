// Tests moving durable actors and their journal records between nodes.
import { expect, test } from 'vitest'
import { account } from '../mirrors/account.ts'
import { transferStallMsMax } from '../../../../node/cluster/mirrors/transfer-records.ts'
import { hall } from '../mirrors/hall.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'
import type { MoveStep } from '../../../../node/cluster/moves/move-step.ts'

const load = ['../mirrors/account.ts', '../mirrors/hall.ts'].map(
  (file) => new URL(file, import.meta.url).pathname,
)

async function town(
  cluster: TestCluster,
  threads: number,
  failpoint?: (step: MoveStep) => void,
): Promise<[ClusterNode, ClusterNode, ClusterNode]> {
  const options = { load, threads, ...(failpoint && { failpoint }) }
  const nodes = await cluster.startAll(['a', 'b', 'c'], options)
  await cluster.until(() =>
    nodes.every(({ cluster: own }) => own.mayAct && own.facts.member(own.member)?.mirrors.length === 1),
  )
  return nodes as [ClusterNode, ClusterNode, ClusterNode]
}

test.each([0, 1])('keeps all deposits across node moves with %i threads', async (threads) => {
  await using cluster = new TestCluster()
  const [a, , c] = await town(cluster, threads)
  const ada = await cluster.through(a.node.spawn(account, 'bank/ada', 'Ada'))
  let sum = 0
  for (const node of ['b', 'c', 'a', 'b']) {
    const deposits = Array.from({ length: 5 }, () =>
      refAt(c.node.runtime.host, 'bank/ada').ask('deposit', 10),
    )
    await cluster.through(a.node.move(ada, { node }))
    await cluster.through(Promise.all(deposits))
    sum += 50
    expect(await cluster.through(ada.ask('balance'))).toBe(sum)
  }
  expect(await cluster.through(ada.ask('deposit', 1))).toBe(201)
  expect(cluster.thrown).toEqual([])
})

test('answers asks sent while the target claims the journal', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await town(cluster, 0)
  const ada = await cluster.through(a.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 10))).toBe(10)
  const answer = Promise.withResolvers<unknown>()
  const ask = (): void => answer.resolve(refAt(b.node.runtime.host, 'bank/ada').ask('balance'))
  // Node b owns it but has not activated it yet.
  const unwatch = b.cluster.councilClient.directory.watch(({ type }) => type === 'home-changed' && ask(), ask)
  await cluster.through(a.node.move(ada, { node: 'b' }))
  unwatch()
  expect(await cluster.through(answer.promise)).toBe(10)
})

test('deposits before and after a move survive the loss of the target', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await town(cluster, 0)
  const ada = await cluster.through(a.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 10))).toBe(10)
  await cluster.through(a.node.move(ada, { node: 'c' }))
  expect(await cluster.through(ada.ask('deposit', 5))).toBe(15)
  cluster.kill('c')
  await cluster.until(() => b.cluster.facts.memberCount === 2)
  expect(await cluster.through(refAt(b.node.runtime.host, 'bank/ada').ask('balance'))).toBe(15)
  expect(await cluster.through(ada.ask('deposit', 1))).toBe(16)
})

test('transfers the records of a durable child spawned during the move', async () => {
  await using cluster = new TestCluster()
  const [a] = await town(cluster, 0, (step) => {
    if (step === 'booked') south.tell('open', 'late')
  })
  const south = await cluster.through(a.node.spawn(hall, 'south'))
  await cluster.through(a.node.move(south, { node: 'c' }))
  expect(await cluster.through(refAt(a.node.runtime.host, 'south/late').ask('balance'))).toBe(5)
  expect(cluster.thrown).toEqual([])
})

test('a stopped child recovers its records on the target', async () => {
  await using cluster = new TestCluster()
  const [a] = await town(cluster, 0)
  const south = await cluster.through(a.node.spawn(hall, 'south'))
  expect(await cluster.through(south.ask('open', 'till'))).toBe(5)
  refAt(a.node.runtime.host, 'south/till').stop()
  await cluster.advance(50)
  await cluster.through(a.node.move(south, { node: 'c' }))
  expect(await cluster.through(south.ask('open', 'till'))).toBe(10)
})

/** Sets up an account and a target without a replica of its records. */
async function withFullTarget(
  cluster: TestCluster,
  isFull: () => boolean,
  failpoint?: (step: MoveStep) => void,
) {
  const nodes = await town(cluster, 0, failpoint)
  const [a] = nodes
  const mirrors = a.cluster.facts.member(a.cluster.member)!.mirrors
  const target = nodes.find((one) => one !== a && !mirrors.includes(one.cluster.member))!
  // The test of the disk still passes, so the target does not withdraw.
  cluster.diskOf(target.name)!.hook = ({ op, path }) =>
    op === 'write' && path.includes('journal/log/') && isFull() ? { fail: 'full' } : undefined
  const ada = await cluster.through(a.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 10))).toBe(10)
  return { a, ada, target }
}

test('aborts moves while the target disk is full', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  let isFull = true
  const { a, ada, target } = await withFullTarget(cluster, () => isFull)
  const startMs = cluster.clock.now()
  const move = (): Promise<void> => cluster.through(a.node.move(ada, { node: target.name }))
  await expect(move()).rejects.toMatchObject({ code: 'copies-refused' })
  expect(cluster.clock.now() - startMs).toBeLessThan(2 * transferStallMsMax)
  expect(await cluster.through(ada.ask('deposit', 1))).toBe(11)
  isFull = false
  await move()
  expect(await cluster.through(ada.ask('deposit', 1))).toBe(12)
})

test.each([
  ['taken back', 'move-given-up', 100],
  ['given up', 'copies-refused', Infinity],
])('resumes the account when a paused move to a full disk is %s', async (_, code, recallMs) => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const recall = new AbortController()
  let capturedMs = Infinity
  const { a, ada, target } = await withFullTarget(
    cluster,
    () => capturedMs < Infinity,
    (step) => {
      // The first missing record is written while the account quiesces.
      if (step === 'captured') capturedMs = Math.min(capturedMs, cluster.clock.now())
      if (step === 'captured' && recallMs < Infinity)
        cluster.clock.alarm(capturedMs + recallMs, () => recall.abort())
    },
  )
  let sum = 10
  const deposit = (): void => {
    if (capturedMs < Infinity) return
    sum++
    ada.tell('deposit', 1)
    cluster.clock.alarm(cluster.clock.now() + 0.1, deposit)
  }
  deposit()
  const move = a.node.move(ada, { node: target.name, signal: recall.signal })
  await expect(cluster.through(move)).rejects.toMatchObject({ code })
  expect(cluster.clock.now() - capturedMs).toBeLessThan(Math.min(recallMs, transferStallMsMax) + 500)
  expect(await cluster.through(ada.ask('deposit', 1))).toBe(sum + 1)
})

test('fails back to the source, even a draining one, when the target is lost', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await town(cluster, 0, (step) => {
    if (step === 'left') cluster.kill('c')
  })
  const ada = await cluster.through(a.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 10))).toBe(10)
  await cluster.through(a.cluster.drain(a.cluster.member))
  await cluster.through(a.node.move(ada, { node: 'c' }))
  await cluster.until(() => b.cluster.facts.memberCount === 2)
  const there = refAt(b.node.runtime.host, 'bank/ada')
  expect(await cluster.through(there.ask('deposit', 1, { timeoutMs: 10_000 }))).toBe(11)
})
