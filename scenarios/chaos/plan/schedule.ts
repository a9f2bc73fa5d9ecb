// Generates a deterministic fault schedule from a plan and a seed.
import { stepsMax } from './chaos-plan.ts'
import type { ChaosFault } from '../faults/chaos-fault.ts'
import type { ChaosPlan, ChaosStep } from './chaos-plan.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

/** Uses every fault once per round, reshuffling between rounds. @param faults the available faults */
export function schedule(plan: ChaosPlan, faults: readonly ChaosFault[], random: Random): ChaosStep[] {
  const steps: ChaosStep[] = []
  let deck: ChaosFault[] = []
  let atMs = 0
  while (atMs < plan.lastsMs && steps.length < stepsMax && faults.length > 0) {
    if (deck.length === 0) deck = shuffled(faults, random)
    const fault = deck.pop() as ChaosFault
    const lastsMs = between(fault.lastsMs, random)
    const on = fault.aims[random.integer(fault.aims.length)] ?? 'all'
    steps.push({ atMs, fault: fault.name, on, lastsMs })
    const isOverlapped = random.next() < plan.overlap
    atMs += isOverlapped ? Math.round(lastsMs / 2) : lastsMs + between(plan.restMs, random)
  }
  return steps
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const left = [...items]
  return items.map(() => left.splice(random.integer(left.length), 1)[0] as T)
}

function between([min, max]: readonly [number, number], random: Random): number {
  return min + random.integer(max - min + 1)
}
