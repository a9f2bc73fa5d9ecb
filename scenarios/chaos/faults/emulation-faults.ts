// Network emulation faults, applied to all links: latency, jitter, duplication and bandwidth limits.
import { netOf } from './chaos-fault.ts'
import { startEmulation } from '../hosts/network-emulation.ts'
import type { ChaosFault } from './chaos-fault.ts'
import type { NetworkConditions } from '../hosts/emulated-link.ts'

export const emulationFaults: readonly ChaosFault[] = [
  emulationFault('latency', 'delays each packet by 50 ms', { delayMs: 50 }),
  emulationFault('jitter', 'delays each packet by up to 100 ms, reordering some', {
    delayMs: 5,
    jitterMs: 100,
  }),
  emulationFault('duplicates', 'duplicates 20% of all packets, with jitter', {
    duplicates: 0.2,
    jitterMs: 10,
  }),
  emulationFault('thin', 'limits each link to 50 kB/s', { bytesPerSecond: 50_000 }),
  emulationFault('jam', 'delivers packets in bursts every 0.4 s', { jamMs: 400 }),
  emulationFault('storm', 'combines latency, jitter, loss and duplication', {
    delayMs: 30,
    jitterMs: 60,
    loss: 0.05,
    duplicates: 0.05,
  }),
]

function emulationFault(name: string, tells: string, kind: NetworkConditions): ChaosFault {
  return {
    name,
    tells,
    lane: 'network',
    aims: ['all'],
    lastsMs: [2_000, 10_000],
    needs: ['namespaces', 'weather'],
    nodesMin: 2,
    begin: ({ cluster, random }) => startEmulation(netOf(cluster), kind, String(random.next())),
  }
}
