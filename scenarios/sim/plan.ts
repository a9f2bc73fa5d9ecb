// Generates a simulation's topology and fault schedule from a seed. The workload uses a separate random stream.
import { driftMax } from '../../runtime/cluster/failure/timing.ts'
import { injectedFaultKinds, lossKinds, outageKinds, sickKinds } from './injected-fault.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { mirroredFrom } from '../../runtime/cluster/placement/next-mirrors.ts'
import type { InjectedFault, InjectedFaultKind } from './injected-fault.ts'
import type { PipeShape } from '../../transports/memory/memory-stream-pipe.ts'
import type { Random } from '../../runtime/contracts/random.ts'

/** Maximum concurrent faults. */
const atOnceMax = 2
/** Fault-free time before and after data loss. */
const calmBeforeMs = 10_000
const calmAfterMs = 3_000
/** How long before a power cut the syncs begin to hang. */
const hungSyncsMs = 1_000
/** Cluster sizes, weighted towards those that can fail over. */
const nodeCounts = [1, 2, 3, 3, 3, 4, 4, 5, 5]
const nodesDefault = ['a', 'b', 'c', 'd', 'e']

export interface Plan {
  readonly seed: number | string
  readonly nodes: readonly string[]
  /** Worker threads of each node. */
  readonly threads: number
  /** Whether clients move roots from node to node. */
  readonly moves: boolean
  /** A lossless memory journal, or the real journal on a crashing disk. */
  readonly journal: 'memory' | 'disk'
  /** Default link characteristics. */
  readonly shape: PipeShape
  /** Directional overrides, keyed by `from to`. */
  readonly ways: ReadonlyMap<string, PipeShape>
  /** Clock rates in node order; empty if the nodes share a clock. */
  readonly speeds: readonly number[]
  /** Duration of fault injection, in virtual milliseconds. */
  readonly troubleMs: number
  readonly mishaps: readonly InjectedFault[]
  /** Follows the recovery from the other faults, for a story with a `probe`. */
  readonly outage?: InjectedFault | undefined
  /** Whether the copies and votes are checked too. @internal */
  readonly checksMargin?: boolean
}

export interface PlanOptions {
  /** Whether random plans may stop or kill all nodes at once. Default true, but false in `simulate`. */
  readonly hasOutages?: boolean | undefined
  /** The smallest random cluster size, up to 5. Default 3. */
  readonly nodesMin?: number | undefined
  /** Default: `nodesMin` to 5, at random. */
  readonly nodes?: readonly string[] | undefined
  /** Default: 0 or 1, at random. */
  readonly threads?: number | undefined
  /** Default 30,000. */
  readonly troubleMs?: number | undefined
  /** Fault kinds to inject, such as `kill`, `freeze`, `split` or `disk-slow`. Default: a random subset; none in one run of ten. */
  readonly kinds?: readonly InjectedFaultKind[] | undefined
  /** Whether a node loses its journal, or its disk. Default: in one run of six. */
  readonly losesJournal?: boolean | undefined
}

interface Bounds {
  readonly kinds: readonly InjectedFaultKind[]
  readonly troubleMs: number
  readonly nodeCount: number
}

/** Deterministic for a given seed and options. */
export function generatePlan(seed: number | string, overrides: PlanOptions = {}): Plan {
  const random = seededRandom(`plan ${seed}`)
  const { troubleMs = 30_000, hasOutages = true } = overrides
  const counts = (hasOutages ? nodeCounts : [...new Set(nodeCounts)]).filter(
    (size) => size >= (overrides.nodesMin ?? 3),
  )
  const count = counts[random.fork('nodes').integer(counts.length)]
  const { nodes = nodesDefault.slice(0, count) } = overrides
  const { threads = random.fork('threads').next() < 0.3 ? 1 : 0 } = overrides
  const { kinds = drawKinds(random.fork('kinds'), hasOutages) } = overrides
  const mayLose = kinds.length > 0 && nodes.length >= mirroredFrom
  const { losesJournal = mayLose && random.fork('journal lost').integer(6) === 0 } = overrides
  const able = kinds.filter((kind) => threads > 0 || !kind.startsWith('thread-'))
  const of = { kinds: able, troubleMs, nodeCount: nodes.length }
  const mishaps = drawFaults(random.fork('mishaps'), of)
  return {
    seed,
    nodes,
    threads,
    moves: random.fork('moves').next() < 0.7,
    journal: random.fork('journal').next() < 0.2 ? 'memory' : 'disk',
    shape: drawShape(random.fork('shape')),
    ways: drawLinks(random.fork('ways'), nodes),
    speeds: drawSpeeds(random.fork('speeds'), nodes.length),
    troubleMs,
    mishaps: losesJournal ? withLoss(mishaps, drawLoss(random.fork('loss'), of)) : mishaps,
    outage: nodes.length >= mirroredFrom ? drawOutage(random.fork('outage'), of) : undefined,
  }
}

/** Adds a slow node to a plan's faults, and makes another the lasting fault. */
export function withSickNodes(plan: Plan): Plan {
  const random = seededRandom(`sick ${plan.seed}`)
  const draw = (atMs: number, forMs: number): InjectedFault => {
    const kind = sickKinds[random.integer(sickKinds.length)] ?? 'pauses'
    // A round trip of 0.8 to 3 s.
    const other = kind === 'slow-link' ? random.integer(12) : 0
    return { kind, atMs, forMs, whom: random.integer(plan.nodes.length), other, flavour: 'drop' }
  }
  const mishaps = [...plan.mishaps, draw(random.integer(plan.troubleMs / 2), plan.troubleMs / 2)]
  return {
    ...plan,
    journal: 'disk',
    mishaps: mishaps.toSorted((a, b) => a.atMs - b.atMs),
    outage: plan.nodes.length >= mirroredFrom ? draw(0, 3_600_000) : undefined,
  }
}

/**
 * Ends the faults with a power cut on all nodes while their syncs hang, if the plan kills nodes anyway. A
 * simulated sync otherwise takes no time, so a kill almost never finds a write that was acknowledged too early.
 */
export function withPowerCut(plan: Plan): Plan {
  const has = (kind: InjectedFaultKind): boolean => plan.mishaps.some((one) => one.kind === kind)
  if (plan.journal !== 'disk' || !(has('kill') || has('kill-many')) || lossKinds.some(has)) return plan
  const atMs = plan.troubleMs - 1
  const cut = { kind: 'kill-many', atMs, forMs: 1, whom: 0, other: 0, flavour: 'drop' } as const
  const hung = { ...cut, kind: 'sync-slow', atMs: atMs - hungSyncsMs, forMs: hungSyncsMs } as const
  const mishaps = [...plan.mishaps, ...plan.nodes.map((_, whom) => ({ ...hung, whom })), cut]
  return { ...plan, mishaps: mishaps.toSorted((a, b) => a.atMs - b.atMs) }
}

/**
 * Runs under a floor. A third of the plans keep their faults. In the others, each node that crashes or stops is followed
 * by a second around its return, and in half of those a journal first returns as it was a moment before a crash.
 */
export function withSecondFaults(plan: Plan): Plan {
  const random = seededRandom(`second faults ${plan.seed}`)
  const base = { ...plan, journal: 'disk', checksMargin: true } as const
  const variant = random.integer(3)
  if (variant === 0) return withPowerCut(base)
  const draw = (atMs: number): InjectedFault => ({
    kind: (['kill', 'kill', 'stop-many'] as const)[random.integer(3)] ?? 'kill',
    atMs,
    forMs: 1_000 + random.integer(7_000),
    whom: random.integer(plan.nodes.length),
    other: random.integer(4),
    flavour: 'drop',
  })
  const rollback = {
    ...draw(1_000 + random.integer(4_000)),
    kind: 'journal-lost',
    rollbackMs: 100 + random.integer(800),
  } as const
  const mishaps: InjectedFault[] = variant === 1 ? [] : [rollback]
  let atMs = variant === 1 ? 1_000 : rollback.atMs + rollback.forMs + 2 * calmAfterMs
  while (atMs < plan.troubleMs) {
    const first = draw(atMs)
    const second = draw(atMs + first.forMs - 500 + random.integer(1_500))
    mishaps.push(first, second)
    atMs = second.atMs + second.forMs + random.integer(3_000)
  }
  return { ...base, mishaps: mishaps.filter((one) => one.atMs < plan.troubleMs) }
}

/** Swarm testing: omitting whole fault kinds finds more bugs than uniform runs. */
function drawKinds(random: Random, hasOutages: boolean): readonly InjectedFaultKind[] {
  const kinds = injectedFaultKinds.filter((kind) => hasOutages || !kind.endsWith('-many'))
  const roll = random.integer(10)
  if (roll === 0) return []
  const one = kinds[random.integer(kinds.length)] ?? 'kill'
  return roll === 1 ? [one] : kinds.filter(() => random.next() < 0.5)
}

function drawShape(random: Random): PipeShape {
  const latencyMs = [0.5, 1, 3, 20][random.integer(4)] ?? 1
  const jitterMs = random.next() < 0.5 ? 0 : latencyMs * 2
  const pieceBytesMax = random.next() < 0.2 ? 700 : undefined
  return { latencyMs, jitterMs, ...(pieceBytesMax === undefined ? {} : { pieceBytesMax }) }
}

/** One run in three has per-link characteristics. */
function drawLinks(random: Random, nodes: readonly string[]): ReadonlyMap<string, PipeShape> {
  if (random.integer(3) !== 0) return new Map()
  const pairs = nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => `${from} ${to}`))
  return new Map(pairs.map((pair) => [pair, drawShape(random)]))
}

/** In half of the runs, clocks drift within the bound of guarantee N2. */
function drawSpeeds(random: Random, count: number): number[] {
  if (random.next() < 0.5) return []
  return Array.from({ length: count }, () => 1 + (random.next() - 0.5) * driftMax)
}

/** Removes faults near the data loss, so that a replica exists and can take over. */
function withLoss(mishaps: readonly InjectedFault[], loss: InjectedFault): InjectedFault[] {
  const others = mishaps.filter(
    ({ atMs, forMs }) =>
      atMs > loss.atMs + loss.forMs + calmAfterMs || atMs + forMs < loss.atMs - calmBeforeMs,
  )
  return [...others, loss].toSorted((a, b) => a.atMs - b.atMs)
}

function drawLoss(random: Random, { troubleMs, nodeCount }: Bounds): InjectedFault {
  const loss = {
    atMs: random.integer(troubleMs),
    forMs: 100 + random.integer(random.next() < 0.5 ? 900 : 7_000),
    whom: random.integer(nodeCount),
    other: 0,
    flavour: random.next() < 0.5 ? 'drop' : 'reset',
  } as const
  return { ...loss, kind: random.integer(3) === 0 ? 'disk-lost' : 'journal-lost' }
}

function drawOutage(random: Random, { kinds, nodeCount }: Bounds): InjectedFault | undefined {
  const possible = outageKinds.filter((kind) => kinds.includes(kind))
  const kind = possible[random.integer(Math.max(1, possible.length))]
  const [whom, other] = [random.integer(nodeCount), random.integer(nodeCount)]
  return (
    kind && { kind, atMs: 0, forMs: 3_600_000, whom, other, flavour: random.next() < 0.5 ? 'drop' : 'reset' }
  )
}

function drawFaults(random: Random, { kinds, troubleMs, nodeCount }: Bounds): InjectedFault[] {
  const mishaps: InjectedFault[] = []
  if (kinds.length === 0) return mishaps
  const gapMs = 200 + random.integer(2_800)
  for (let atMs = random.integer(gapMs); atMs < troubleMs; atMs += 1 + random.integer(2 * gapMs)) {
    const underWay = mishaps.filter((one) => one.atMs + one.forMs > atMs)
    if (underWay.length >= atOnceMax) continue
    mishaps.push({
      kind: kinds[random.integer(kinds.length)] ?? 'kill',
      atMs,
      forMs: 100 + random.integer(random.next() < 0.5 ? 900 : 7_000),
      whom: random.integer(nodeCount),
      other: random.integer(nodeCount),
      flavour: random.next() < 0.5 ? 'drop' : 'reset',
    })
  }
  return mishaps
}
