// Injects a crash or partition at each move step and checks that the root ends up with exactly one home in time.
import { account } from '../mirrors/account.ts'
import { describe, expect, test } from 'vitest'
import { nodeMoveSteps } from '../../../../node/cluster/moves/move-step.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { traveller } from '../../hosting/threads/fixtures/movable-actors.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'
import type { Ref } from 'troupe'
import type { MoveStep } from '../../../../node/cluster/moves/move-step.ts'

const load = ['../../hosting/threads/fixtures/movable-actors.ts', '../mirrors/account.ts'].map(
  (file) => new URL(file, import.meta.url).pathname,
)

/** How to increment and read the moving actor. */
const movers = {
  'a root': { definition: traveller, add: 'add', count: 'count' },
  'a durable account': { definition: account, add: 'deposit', count: 'balance' },
} as const
type Mover = (typeof movers)[keyof typeof movers]

/** Recovery bound, covering removal, election and restart. */
const boundMs = 8_000

/** The council's leader is a; the root goes from b to c. */
const troubles = {
  'the source dies': (cluster: TestCluster) => cluster.kill('b'),
  'the target dies': (cluster: TestCluster) => cluster.kill('c'),
  "the council's leader dies": (cluster: TestCluster) => cluster.kill('a'),
  'the source is cut off': (cluster: TestCluster) => void cluster.cutOff(['b']),
  'the target is cut off': (cluster: TestCluster) => void cluster.cutOff(['c']),
  'the leader is cut off': (cluster: TestCluster) => void cluster.cutOff(['a'], 'reset'),
  'the source ends in order': (cluster: TestCluster) => void cluster.node('b').node.stop(),
  'the target ends in order': (cluster: TestCluster) => void cluster.node('c').node.stop(),
  'source and target lose each other': (cluster: TestCluster) => {
    const heal = cluster.network.partition({ from: ['b'], to: ['c'], flavour: 'drop' })
    cluster.clock.alarm(cluster.clock.now() + 1_000, heal)
  },
} as const

/** Nodes that hold a lease and host the root. */
function homesOf(cluster: TestCluster): ClusterNode[] {
  return cluster.running.filter(({ node, cluster: own }) => {
    const cell = node.runtime.cellAt('ada')
    return (
      own.mayAct && cell !== undefined && node.coordinator?.directory.homes.get('ada')?.state === 'settled'
    )
  })
}

async function story(mover: Mover, step: MoveStep, trouble: (cluster: TestCluster) => void): Promise<void> {
  const cluster = new TestCluster()
  let troubledMs = Infinity
  const failpoint = (at: MoveStep): void => {
    if (at !== step || troubledMs < Infinity) return
    troubledMs = cluster.clock.now()
    trouble(cluster)
  }
  const nodes = await cluster.startAll(['a', 'b', 'c', 'd', 'e'], { load, failpoint })
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 5))
  const d = cluster.node('d')
  const isDurable = mover.definition === account
  const ada: Ref = await cluster.through(cluster.node('b').node.spawn(mover.definition as never, 'ada'))
  ada.tell(mover.add, 7)
  expect(await cluster.through(ada.ask(mover.count))).toBe(7)
  await cluster.advance(50)
  const order = { node: 'c' }
  void d.node.move(ada, order).catch(() => undefined)
  await cluster.until(() => troubledMs < Infinity)
  const isWell = (): boolean => {
    const homes = homesOf(cluster)
    const [home] = homes
    const owner = d.cluster.facts.home('ada')?.member
    return (
      homes.length === 1 &&
      home?.cluster.member === owner &&
      owner === home?.cluster.facts.home('ada')?.member
    )
  }
  while (!(await asked(cluster, d, mover)) || !isWell()) {
    await cluster.advance(50)
    expect(homesOf(cluster).length).toBeLessThanOrEqual(1)
    expect(
      cluster.clock.now() - troubledMs,
      JSON.stringify(homesOf(cluster).map(({ name }) => name)),
    ).toBeLessThan(boundMs)
  }
  const there = refAt(d.node.runtime.host, 'ada')
  const count = await cluster.through(there.ask(mover.count))
  const [home] = homesOf(cluster)
  // Volatile state is lost only with its sole holder; persisted state is never lost.
  if (home?.name === 'b' || home?.name === 'c' || isDurable) expect(count).toBe(7)
  else expect(count).toBe(0)
  // It can still persist at its new home.
  if (isDurable) expect(await cluster.through(there.ask('deposit', 1, { timeoutMs: boundMs }))).toBe(8)
  expect(cluster.thrown).toEqual([])
  await cluster[Symbol.asyncDispose]()
}

async function asked(cluster: TestCluster, { node }: ClusterNode, { count }: Mover): Promise<boolean> {
  const answer = refAt(node.runtime.host, 'ada').ask(count, undefined, { timeoutMs: 500 })
  return await cluster.through(
    answer.then(
      () => true,
      () => false,
    ),
  )
}

const cells = Object.entries(movers).flatMap(([who, mover]) =>
  nodeMoveSteps.map((step) => [who, step, mover] as const),
)

describe.each(cells)('%s at the step %s', (_, step, mover) => {
  test.each(Object.entries(troubles))(
    '%s: converges on one home and keeps any surviving state',
    async (__, trouble) => {
      await story(mover, step, trouble)
    },
  )
})
