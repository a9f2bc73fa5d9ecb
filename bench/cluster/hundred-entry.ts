// Subprocess entry: measures convergence time and memory for 100 nodes on an in-memory network.
import { AddressBook } from '../../node/cluster/discovery/address-book.ts'
import { Cluster } from '../../node/cluster/cluster.ts'
import { CrashDisk } from '../../scenarios/testing/disk/crash-disk.ts'
import { inputOf, tell } from './parent.ts'
import { MemoryFiles } from '../../scenarios/testing/disk/memory-files.ts'
import { MemoryNetwork } from '../../transports/memory/memory-network.ts'
import { Node } from '../../node/node.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { SystemRandom } from '../../node/platform/system/system-random.ts'

const count = 100
const first = 'node-0'

await inputOf()
const clock = new SystemClock()
const random = new SystemRandom()
const network = new MemoryNetwork({ clock, random })
const startMs = performance.now()
const founder = await started(first)
const others = Array.from({ length: count - 1 }, (_, index) => `node-${index + 1}`)
const clusters = [founder, ...(await Promise.all(others.map(started)))]
await Promise.all(clusters.map(converged))
tell({ 'hundred/time': performance.now() - startMs, 'hundred/rss': process.memoryUsage.rss() })

async function started(name: string): Promise<Cluster> {
  const node = new Node({ name, cluster: { folder: name } }, { clock, random })
  await node.openThreads()
  const { coordinator, runtime, definitions } = node
  if (coordinator === undefined) throw new Error('the node has no thread coordinator')
  const cluster = await Cluster.open({
    name,
    cluster: 'hundred',
    kind: name === first ? 'initial' : 'trusted',
    labels: [],
    runtime,
    coordinator,
    definitions,
    clock,
    random,
    transport: network.node(name),
    storage: { disk: new CrashDisk(), folder: 'council' },
    book: new AddressBook(new MemoryFiles(), 'peers'),
    seeds: name === first ? [] : [{ addresses: [`memory/${first}`] }],
    founds: name === first,
    entityManager: node.entityManager,
  })
  node.enter(cluster)
  return cluster
}

/** Resolves when this node sees all members as up. */
async function converged({ councilClient }: Cluster): Promise<void> {
  const { directory } = councilClient
  const isSo = (): boolean =>
    directory.facts.memberCount === count &&
    [...directory.facts.members()].every(({ status }) => status === 'up')
  if (isSo()) return
  const { promise, resolve } = Promise.withResolvers<void>()
  const look = (): void => {
    if (isSo()) resolve()
  }
  const unwatch = directory.watch(look, look)
  await promise
  unwatch()
}
