// A node that a test can crash.
import { startTestNode } from 'troupe/testing'

/** `crash` ends the node without warning, and returns its successor. */
export async function oneNode(options = {}) {
  const store = {
    node: (await startTestNode({ log: false, ...options })) as any,
    async crash() {
      const { journal } = store.node.runtime.host.durability
      return (store.node = await startTestNode({ log: false, ...options, journal }))
    },
  }
  return store
}
