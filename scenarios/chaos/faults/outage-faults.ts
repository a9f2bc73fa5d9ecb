// Faults of one node that last so long that the others must take over, which C-LIVE checks.
import { netOf } from './chaos-fault.ts'
import { processFault } from './machine-faults.ts'
import type { ChaosFault } from './chaos-fault.ts'

const outage = {
  lane: 'nodes',
  aims: ['leader', 'follower'],
  lastsMs: [30_000, 32_000],
  nodesMin: 3,
} as const

export const outageFaults: readonly ChaosFault[] = [
  {
    ...outage,
    name: 'disk-stays-full',
    tells: 'fails writes with ENOSPC for half a minute',
    needs: ['strace'],
    store: 'excluded',
    begin: processFault((control) => control.inject('pwrite64:error=ENOSPC')),
  },
  {
    ...outage,
    name: 'unreachable-joiner',
    tells: 'restarts a node that the others cannot reach',
    needs: ['namespaces'],
    async begin({ cluster, victim }) {
      await cluster.kill(victim)
      await netOf(cluster).isolate(cluster.hostOf(victim))
      const restarted = cluster.restart(victim)
      // Awaited below; this prevents an unhandled rejection until then.
      restarted.catch(() => undefined)
      return async () => {
        await netOf(cluster).heal()
        await restarted
      }
    },
  },
  {
    ...outage,
    name: 'mixed-versions',
    tells: 'runs a newer version of an entity type on one node, then the old one again',
    needs: [],
    async begin({ cluster, victim }) {
      await cluster.kill(victim)
      await cluster.restart(victim, { isUpgraded: true })
      return async () => {
        await cluster.running.get(victim)?.kill()
        await cluster.restart(victim)
      }
    },
  },
]
