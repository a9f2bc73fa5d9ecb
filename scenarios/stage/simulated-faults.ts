// The faults of the chaos harness that the simulator can inject too, under the same names.
import { pause } from '../../runtime/time/pause.ts'
import { crashApp, tourApp } from '../testing/app/app-actors.ts'
import type { Undo } from '../chaos/faults/chaos-fault.ts'
import type { Environment, FaultOrder } from './environment.ts'

type Simulator = Required<Pick<Environment, 'stop' | 'freeze' | 'thaw' | 'cutLink' | 'heal'>> & Environment
type SimulatedFault = (simulator: Simulator, order: FaultOrder) => Promise<Undo | undefined>

const ending =
  (how: 'kill' | 'stop'): SimulatedFault =>
  async (simulator, { victims }) => {
    await Promise.all(victims.map(async (name) => await simulator[how](name)))
    // Together, because none comes up without a majority.
    return () => Promise.all(victims.map((name) => simulator.start(name)))
  }

const freezing: SimulatedFault = async (simulator, { victims: [victim = ''] }) => {
  simulator.freeze(victim)
  return async () => simulator.thaw(victim)
}

/** @param isCut decides for each pair, by the nodes' places in a list that begins with the victim */
const cutting =
  (isCut: (one: number, other: number, count: number) => boolean): SimulatedFault =>
  async (simulator, { victims: [victim = ''] }) => {
    const nodes = [...new Set([victim, ...simulator.names, simulator.node.name])]
    for (const [one, name] of nodes.entries())
      for (const [other, peer] of nodes.entries())
        if (one < other && isCut(one, other, nodes.length)) await simulator.cutLink(name, peer)
    return async () => await simulator.heal()
  }

const isolate = cutting((one) => one === 0)

export const simulatedFaults: Readonly<Record<string, SimulatedFault>> = {
  kill: ending('kill'),
  'kill-all': ending('kill'),
  'kill-many': ending('kill'),
  stop: ending('stop'),
  'stop-many': ending('stop'),
  pause: freezing,
  stall: freezing,
  isolate,
  bridge: cutting((one, other) => one === 0 && other === 1),
  split: cutting((one, other, count) => one < Math.floor(count / 2) && other >= Math.floor(count / 2)),
  ring: cutting((one, other, count) => other - one > 1 && other - one < count - 1),
  shatter: cutting(() => true),
  async flap(simulator, order) {
    for (let time = 0; time < 10; time++) {
      const heal = await isolate(simulator, order)
      await pause(simulator.clock, 100 + order.random.integer(800))
      await heal?.()
      await pause(simulator.clock, 100 + order.random.integer(400))
    }
    return undefined
  },
  async 'restart-storm'(simulator, order) {
    for (let time = 0; time < 3; time++) await (await ending('kill')(simulator, order))?.()
    return undefined
  },
  tour: async ({ node }, { victims, lastsMs }) => void (await tourApp(node, victims, lastsMs)),
  poison: async ({ node }) => void (await crashApp(node)),
}
