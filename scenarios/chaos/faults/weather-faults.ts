// Network emulation faults, applied to all links: latency, jitter, duplication and bandwidth limits.
import { netOf } from './chaos-fault.ts'
import { raiseWeather } from '../ground/weather.ts'
import type { ChaosFault } from './chaos-fault.ts'
import type { Weather } from '../ground/weather-link.ts'

export const weatherFaults: readonly ChaosFault[] = [
  weather('latency', 'delays each packet by 50 ms', { delayMs: 50 }),
  weather('jitter', 'delays each packet by up to 100 ms, reordering some', {
    delayMs: 5,
    jitterMs: 100,
  }),
  weather('duplicates', 'duplicates 20% of all packets, with jitter', { duplicates: 0.2, jitterMs: 10 }),
  weather('thin', 'limits each link to 50 kB/s', { bytesPerSecond: 50_000 }),
  weather('jam', 'delivers packets in bursts every 0.4 s', { jamMs: 400 }),
  weather('storm', 'combines latency, jitter, loss and duplication', {
    delayMs: 30,
    jitterMs: 60,
    loss: 0.05,
    duplicates: 0.05,
  }),
]

function weather(name: string, tells: string, kind: Weather): ChaosFault {
  return {
    name,
    tells,
    lane: 'network',
    aims: ['all'],
    lastsMs: [2_000, 10_000],
    needs: ['namespaces', 'weather'],
    nodesMin: 2,
    begin: ({ cluster, random }) => raiseWeather(netOf(cluster), kind, String(random.next())),
  }
}
