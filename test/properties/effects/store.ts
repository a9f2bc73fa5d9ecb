// Where the generated tests run: on a node that a test can crash, or in a simulated cluster.
import { onTestFinished } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

export interface Store {
  readonly node: any
  /** Ends every process without warning, and returns the node to use from then on. */
  crash(): Promise<any>
}

export type OpenStore = (options?: any) => Promise<Store>

export const oneNode: OpenStore = async (options = {}) => {
  const store = {
    node: (await startTestNode({ log: false, ...options })) as any,
    async crash() {
      const { journal } = store.node.runtime.host.durability
      return (store.node = await startTestNode({ log: false, ...options, journal }))
    },
  }
  return store
}

/** Its `node` is the part of a test node that the tests use. A crash loses each node in turn, so every entity fails over. */
export const threeNodes: OpenStore = async (given = {}) => {
  const [cluster, names, options] = [new TestCluster(), ['a', 'b', 'c'], { leaseMs: 6_000, ...given }]
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  await cluster.startAll(names, options)
  let moving: Promise<unknown> = Promise.resolve()
  const inTurn = (move) => (moving = moving.then(move, move))
  const through = (work) => (work.catch(() => {}), inTurn(() => cluster.through(work)))
  const first = (): any => cluster.node('a').node
  const node = {
    entity: (type, key) => ({
      ask: (...message) =>
        through(
          first()
            .entity(type, key)
            .ask(...message),
        ),
    }),
    query: (...query) => through(first().query(...query)),
    apps: { call: (...call) => through(first().apps.call(...call)) },
    advance: (ms) => inTurn(() => cluster.advance(ms)),
    clock: cluster.clock,
  }
  return {
    node,
    async crash() {
      for (const name of names) {
        cluster.kill(name)
        await cluster.advance(30_000)
        await cluster.start(name, options)
        await cluster.advance(10_000)
      }
      return node
    },
  }
}
