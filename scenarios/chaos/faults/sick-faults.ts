// Lasting faults that make a node or the database slow instead of stopping it.
import { startEmulation } from '../hosts/network-emulation.ts'
import { netOf, nothingToUndo } from './chaos-fault.ts'
import { processFault } from './machine-faults.ts'
import type { ChaosCluster } from '../members/chaos-cluster.ts'
import type { ChaosFault } from './chaos-fault.ts'

const pauseMs = 2_500

const lasting = {
  lane: 'nodes',
  aims: ['leader', 'follower'],
  lastsMs: [30_000, 32_000],
  nodesMin: 3,
  needs: [],
  isOptIn: true,
} as const

export const sickFaults: readonly ChaosFault[] = [
  {
    ...lasting,
    name: 'disk-stays-slow',
    tells: 'delays each disk sync by 2 s for half a minute',
    needs: ['strace'],
    store: 'excluded',
    begin: processFault((control) => control.inject('fdatasync,fsync:delay_enter=2000000')),
  },
  {
    ...lasting,
    name: 'pauses',
    tells: 'stops the process for 2.5 s of every 5 s',
    async begin({ cluster, victim }) {
      const member = cluster.member(victim)
      let turns = 0
      const toggle = (): unknown => member.signal(turns++ % 2 === 0 ? 'SIGSTOP' : 'SIGCONT')
      const timer = setInterval(toggle, pauseMs).unref()
      toggle()
      return async () => {
        clearInterval(timer)
        member.signal('SIGCONT')
      }
    },
  },
  {
    ...lasting,
    name: 'saturate',
    tells: 'blocks each turn of the main event loop for 10 ms',
    async begin({ cluster, victim, lastsMs: ms }) {
      await cluster.member(victim).ask({ do: 'saturate', ms })
      return nothingToUndo
    },
  },
  {
    ...lasting,
    name: 'slow-link',
    tells: 'delays the packets between one node and its peers by 400 ms each way',
    lane: 'network',
    needs: ['namespaces', 'weather'],
    begin: ({ cluster, victim, random }) =>
      startEmulation(netOf(cluster), { host: cluster.hostOf(victim), delayMs: 400 }, String(random.next())),
  },
  {
    ...lasting,
    name: 'host-lost',
    tells: 'kills a node whose machine then answers no packets',
    needs: ['namespaces'],
    begin: ({ cluster, victim }) => loseHosts(cluster, [victim]),
  },
  {
    ...lasting,
    name: 'zone-lost',
    tells: 'kills the nodes in one of three zones, whose machines then answer no packets',
    needs: ['namespaces'],
    begin: ({ cluster, victim }) => loseHosts(cluster, cluster.zoneMembersOf(victim)),
  },
  {
    ...lasting,
    name: 'database-slow',
    tells: 'delays each statement by up to 1.2 s',
    aims: ['all'],
    nodesMin: 1,
    needs: ['namespaces'],
    store: 'required',
    async begin({ cluster }) {
      const end = cluster.testbed.databaseRelay?.slowDown(1_200)
      return async () => end?.()
    },
  },
  {
    ...lasting,
    name: 'database-cut',
    tells: 'cuts one node off from the database, but not from its peers',
    needs: ['namespaces'],
    store: 'required',
    async begin({ cluster, victim }) {
      cluster.testbed.databaseRelay?.cut(cluster.hostOf(victim))
      return async () => cluster.testbed.databaseRelay?.heal()
    },
  },
]

/** @returns what brings them back */
async function loseHosts(cluster: ChaosCluster, names: readonly string[]): Promise<() => Promise<void>> {
  for (const name of names) await netOf(cluster).isolate(cluster.hostOf(name))
  await Promise.all(names.map((name) => cluster.kill(name)))
  return async () => {
    await netOf(cluster).heal()
    await Promise.all(names.map((name) => cluster.restart(name)))
  }
}
