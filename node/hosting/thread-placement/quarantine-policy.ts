// Pure policy that identifies roots using too much CPU on a shared thread.
import { Fault } from '../../../runtime/faults/fault.ts'

/** The lowest `cpuShare` of the option `quarantine`. */
const cpuShareMin = 0.1
/** The shortest `forMs` of the option `quarantine`. */
const forMsMin = 1_000
const forMsMax = 86_400_000

/** Disabled by default, because high CPU use may be intended. */
export interface QuarantinePolicy {
  /** Threshold as a fraction of a thread's time, 0.1 to 1. */
  readonly cpuShare: number
  /** For how long without a break, 1,000 to 86,400,000 ms. */
  readonly forMs: number
}

/** One sample of a root. */
export interface HogFacts {
  readonly path: string
  /** Its thread's slot. */
  readonly slot: number
  /** Fraction of thread time used by its subtree since the previous sample. */
  readonly cpuShare: number
  /** Whether it may be moved at all. */
  readonly moves: boolean
}

export interface Hog {
  readonly path: string
  /** One-line explanation. */
  readonly why: string
}

/** The result of one sample and the state for the next. */
export interface HogSearch {
  readonly hogs: readonly Hog[]
  /** Since when each has been over the limit without a break. */
  readonly since: ReadonlyMap<string, number>
}

/**
 * Finds CPU hogs. A root alone on its thread delays no other and is exempt.
 * @param since from the previous result; initially empty
 */
export function findHogs(
  roots: readonly HogFacts[],
  since: ReadonlyMap<string, number>,
  { policy, nowMs }: { readonly policy: QuarantinePolicy; readonly nowMs: number },
): HogSearch {
  const rootCounts = new Map<number, number>()
  for (const { slot } of roots) rootCounts.set(slot, (rootCounts.get(slot) ?? 0) + 1)
  const over = roots.filter(
    ({ cpuShare, slot, moves }) => moves && cpuShare >= policy.cpuShare && (rootCounts.get(slot) ?? 0) > 1,
  )
  const next = new Map(over.map(({ path }) => [path, since.get(path) ?? nowMs]))
  const hogs = over.flatMap(({ path, cpuShare }) => {
    const forMs = nowMs - (next.get(path) ?? nowMs)
    if (forMs < policy.forMs) return []
    const percent = Math.round(cpuShare * 100)
    return [{ path, why: `it took ${percent} % of its thread for ${Math.round(forMs)} ms` }]
  })
  return { hogs, since: next }
}

/** Reads the option `quarantine`; undefined is off. @throws {Fault} `quarantine-invalid` */
export function readQuarantine(value: unknown): QuarantinePolicy | undefined {
  if (value === undefined) return undefined
  const { cpuShare, forMs } = (typeof value === 'object' && value !== null ? value : {}) as {
    readonly cpuShare?: unknown
    readonly forMs?: unknown
  }
  const share = numberIn(cpuShare, { min: cpuShareMin, max: 1 })
  const ms = numberIn(forMs, { min: forMsMin, max: forMsMax })
  if (share !== undefined && ms !== undefined) return { cpuShare: share, forMs: ms }
  const [name, problem] = share === undefined ? ['cpuShare', cpuShare] : ['forMs', forMs]
  const text = typeof problem === 'number' ? String(problem) : `a ${typeof problem}`
  const bounds = share === undefined ? `${cpuShareMin} to 1` : `${forMsMin} to ${forMsMax} ms`
  throw new Fault(
    'quarantine-invalid',
    `Cannot use this quarantine policy: ${name} is ${text}, not a number from ${bounds}`,
    { hint: 'Give both, as in { cpuShare: 0.5, forMs: 10_000 }, or leave the option out.' },
  )
}

function numberIn(
  value: unknown,
  { min, max }: { readonly min: number; readonly max: number },
): number | undefined {
  return typeof value === 'number' && value >= min && value <= max ? value : undefined
}
