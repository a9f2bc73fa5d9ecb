// A replication request or its response can be lost while both nodes stay members, as when their session ends.
import { describe, expect, test, vi } from 'vitest'
import { replicaStallMsMax } from '../../../../node/cluster/mirrors/mirror-monitor.ts'
import { ShelfCluster } from '../../features/queries/replica-reads/shelf-cluster.ts'

const path = 'shelf/r-0'
const idleMs = 70_000

/** How long a write takes while other entities are written too, whose responses must not hide that one is missing. */
async function writeMs(cluster: ShelfCluster, fault: () => Promise<void>): Promise<number> {
  const [owner] = cluster.nodesOf(path)
  const startMs = cluster.clock.now()
  let endMs = Infinity
  cluster.add(owner, path, 'second').then(
    () => (endMs = cluster.clock.now()),
    () => undefined,
  )
  await fault()
  for (let number = 0; endMs === Infinity && cluster.clock.now() - startMs < 30_000; number++) {
    const other = `rack/r-new${number}`
    if (cluster.nodesOf(other)[0] !== owner) continue
    await cluster.advance(500)
    void cluster.add(owner, other, 'first').catch(() => undefined)
  }
  return endMs - startMs
}

describe.each([1, 2])('with %i mirrors', (mirrors) => {
  test.each([
    { side: 'owner', afterMs: 0, isActive: true },
    { side: 'owner', afterMs: 1.5, isActive: true },
    { side: 'owner', afterMs: 1.5, isActive: false },
    { side: 'mirror', afterMs: 0, isActive: true },
    { side: 'mirror', afterMs: 0, isActive: false },
  ])('a write continues soon after a cut session: %j', async ({ side, afterMs, isActive }) => {
    const cluster = await ShelfCluster.open({ mirrors })
    const [owner, mirror] = cluster.holdersOf(path)
    if (!isActive) await cluster.advance(idleMs)
    const [from, to] = side === 'owner' ? [owner, mirror] : [mirror, owner]
    const cut = async (): Promise<void> => {
      await cluster.advance(afterMs)
      from.cluster.talk(to.cluster.member).end()
    }
    expect(await writeMs(cluster, cut)).toBeLessThan(1_500)
    expect(await cluster.shown(path)).toEqual(['first,second'])
    expect(cluster.inSyncOf(owner, path)).toContain(mirror.name)
  })

  test('a single lost request is sent again, although later ones are answered', async () => {
    const cluster = await ShelfCluster.open({ mirrors })
    const [, mirror] = cluster.holdersOf(path)
    vi.spyOn(mirror.cluster.mirrors, 'take').mockImplementationOnce(() => undefined)
    expect(await writeMs(cluster, async () => undefined)).toBeLessThan(replicaStallMsMax + 2_000)
    expect(await cluster.shown(path)).toEqual(['first,second'])
  })
})
