// Process faults: kills, stops, pauses and rapid restarts.
import { rollBack, rollOut } from '../../testing/app/roll-release.ts'
import type { RollingCluster } from '../../testing/app/roll-release.ts'
import { nothingToUndo } from './chaos-fault.ts'
import type { ChaosFault, Target, Undo } from './chaos-fault.ts'
import type { ChaosCluster } from '../members/chaos-cluster.ts'

const node = { lane: 'nodes', aims: ['leader', 'follower'], needs: [] } as const

export const nodeFaults: readonly ChaosFault[] = [
  {
    ...node,
    name: 'kill',
    tells: 'kill -9, then restart',
    lastsMs: [1_000, 6_000],
    async begin({ cluster, victim }) {
      await cluster.kill(victim)
      return () => cluster.restart(victim)
    },
  },
  {
    ...node,
    name: 'kill-all',
    tells: 'kill -9 of all nodes at once, then restart',
    aims: ['all'],
    lastsMs: [0, 1_000],
    begin: killTogether,
  },
  {
    ...node,
    name: 'kill-many',
    tells: 'kill -9 of a random subset of nodes, then restart',
    aims: ['some'],
    lastsMs: [0, 6_000],
    begin: killTogether,
  },
  {
    ...node,
    name: 'stop-many',
    tells: 'graceful stop of some or all nodes at once, then restart',
    aims: ['some', 'all'],
    lastsMs: [0, 4_000],
    async begin({ cluster, victims }) {
      await Promise.all(victims.map((victim) => stopped(cluster, victim, false)))
      return () => Promise.all(victims.map((name) => cluster.restart(name)))
    },
  },
  {
    ...node,
    name: 'stop',
    tells: 'graceful stop, then restart',
    lastsMs: [1_000, 4_000],
    async begin({ cluster, victim }) {
      await stopped(cluster, victim, false)
      return () => cluster.restart(victim)
    },
  },
  {
    ...node,
    name: 'bad-release',
    tells: "rolls the app's second release out to all nodes, then back",
    aims: ['all'],
    lastsMs: [2_000, 4_000],
    nodesMin: 3,
    isOptIn: true,
    async begin({ cluster }) {
      const rolling: RollingCluster = {
        names: cluster.names,
        async replace(victim, isSecondRelease) {
          await stopped(cluster, victim, false)
          await cluster.restart(victim, { isSecondRelease })
        },
        convertBack: (name) => cluster.member(name).ask({ do: 'convert-back' }),
      }
      await rollOut(rolling)
      return () => rollBack(rolling)
    },
  },
  {
    ...node,
    name: 'stop-hang',
    tells: 'kill during a graceful stop that an actor blocks',
    lastsMs: [1_000, 4_000],
    async begin({ cluster, victim }) {
      const stop = stopped(cluster, victim, true)
      // Awaited below; this prevents an unhandled rejection until then.
      stop.catch(() => undefined)
      return async () => {
        await cluster.running.get(victim)?.kill()
        await stop
        await cluster.restart(victim)
      }
    },
  },
  {
    ...node,
    name: 'pause',
    tells: 'SIGSTOP, then SIGCONT',
    lastsMs: [300, 6_000],
    begin({ cluster, victim }) {
      const member = cluster.member(victim)
      member.signal('SIGSTOP')
      return Promise.resolve(() => Promise.resolve(member.signal('SIGCONT')))
    },
  },
  {
    ...node,
    name: 'restart-storm',
    tells: 'kill and restart three times in a row',
    lastsMs: [0, 500],
    async begin({ cluster, victim }) {
      for (let time = 0; time < 3; time++) {
        await cluster.kill(victim)
        await cluster.restart(victim)
      }
      return nothingToUndo
    },
  },
]

async function killTogether({ cluster, victims }: Target): Promise<Undo> {
  await Promise.all(victims.map((name) => cluster.kill(name)))
  return () => Promise.all(victims.map((name) => cluster.restart(name)))
}

/** Resolves once the process is gone. */
async function stopped(cluster: ChaosCluster, victim: string, hangs: boolean): Promise<void> {
  const member = cluster.member(victim)
  // The process exits without responding.
  await Promise.allSettled([member.ask({ do: 'stop', hangs })])
  await member.ended
}
