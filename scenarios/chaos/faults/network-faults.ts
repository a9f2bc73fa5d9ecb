// Network faults: partitions, packet loss, flapping links and connection resets.
import { netOf, nothingToUndo } from './chaos-fault.ts'
import type { ChaosFault, Target, Undo } from './chaos-fault.ts'
import type { Namespaces } from '../hosts/namespaces.ts'

const one = ['leader', 'follower'] as const
const network = { lane: 'network', aims: one, needs: ['namespaces'] } as const

export const networkFaults: readonly ChaosFault[] = [
  {
    ...network,
    name: 'isolate',
    tells: 'partitions one node from all others',
    lastsMs: [500, 8_000],
    begin: cutting(async (net, host) => await net.isolate(host)),
  },
  {
    ...network,
    name: 'mute',
    tells: 'drops all outbound packets',
    lastsMs: [1_000, 8_000],
    begin: cutting(async (net, host) => {
      for (const other of others(net, host)) await net.cutOneWay(host, other)
    }),
  },
  {
    ...network,
    name: 'deafen',
    tells: 'drops all inbound packets',
    lastsMs: [1_000, 8_000],
    begin: cutting(async (net, host) => {
      for (const other of others(net, host)) await net.cutOneWay(other, host)
    }),
  },
  {
    ...network,
    name: 'bridge',
    tells: 'cuts one link; other nodes still reach both ends',
    lastsMs: [1_000, 12_000],
    begin: cutting(async (net, host) => await net.cut(host, others(net, host)[0] ?? host)),
  },
  {
    ...network,
    name: 'split',
    tells: 'partitions the cluster into two halves',
    nodesMin: 4,
    lastsMs: [1_000, 8_000],
    begin: cutting(async (net, host) => {
      const side = [host, ...others(net, host)].slice(0, Math.floor(net.count / 2))
      for (const here of side)
        for (const there of others(net, host)) if (!side.includes(there)) await net.cut(here, there)
    }),
  },
  {
    ...network,
    name: 'ring',
    tells: 'each node reaches only its two neighbours',
    aims: ['all'],
    nodesMin: 4,
    lastsMs: [1_000, 12_000],
    begin: cutting(async (net) => {
      for (let here = 1; here <= net.count; here++)
        for (let there = here + 2; there <= net.count; there++)
          if (here !== 1 || there !== net.count) await net.cut(here, there)
    }),
  },
  {
    ...network,
    name: 'shatter',
    tells: 'partitions every node from every other',
    aims: ['all'],
    lastsMs: [500, 5_000],
    begin: cutting(async (net) => {
      for (let host = 1; host < net.count; host++) await net.isolate(host)
    }),
  },
  {
    ...network,
    name: 'unplug',
    tells: 'takes the network interface down',
    lastsMs: [500, 8_000],
    async begin({ cluster, victim }) {
      const net = netOf(cluster)
      const host = cluster.hostOf(victim)
      await net.unplug(host)
      return () => net.plug(host)
    },
  },
  {
    ...network,
    name: 'loss',
    tells: 'drops up to 30% of all packets',
    aims: ['all'],
    lastsMs: [2_000, 10_000],
    async begin({ cluster, random }) {
      const net = netOf(cluster)
      const part = 0.05 + random.next() * 0.25
      for (let host = 1; host <= net.count; host++) await net.lose(host, part)
      return () => net.heal()
    },
  },
  {
    ...network,
    name: 'flap',
    tells: 'isolates and reconnects one node ten times',
    lastsMs: [0, 500],
    async begin({ cluster, victim, random }) {
      const net = netOf(cluster)
      for (let time = 0; time < 10; time++) {
        await net.isolate(cluster.hostOf(victim))
        await cluster.waiter.sleep(100 + random.integer(800))
        await net.heal()
        await cluster.waiter.sleep(100 + random.integer(400))
      }
      return nothingToUndo
    },
  },
  {
    ...network,
    name: 'reset',
    tells: 'resets all connections of one node five times',
    lastsMs: [0, 500],
    async begin({ cluster, victim }) {
      for (let time = 0; time < 5; time++) {
        await netOf(cluster).reset(cluster.hostOf(victim))
        await cluster.waiter.sleep(400)
      }
      return nothingToUndo
    },
  },
  {
    ...network,
    name: 'half-open',
    tells: 'closes connections on one side without notifying the peers',
    lastsMs: [100, 1_000],
    begin: cutting(async (net, host) => {
      await net.isolate(host)
      await net.reset(host)
    }),
  },
]

/** Builds a fault that is reverted by healing the network. */
function cutting(cut: (net: Namespaces, host: number) => Promise<void>): (target: Target) => Promise<Undo> {
  return async ({ cluster, victim }) => {
    const net = netOf(cluster)
    await cut(net, cluster.hostOf(victim))
    return () => net.heal()
  }
}

function others(net: Namespaces, host: number): number[] {
  return Array.from({ length: net.count }, (_, index) => index + 1).filter((other) => other !== host)
}
