// Relates cuts to the time of day, and decides when they expire, without trusting the clock.
//
// A cut is named by a number that only rises. That is its Unix time in milliseconds until a clock is set back. From then
// on, it is the time plus an offset.
import { Fault } from '../../../../runtime/faults/fault.ts'

/** Cuts expire in this many steps per retention period. */
const expirySteps = 50

export interface Timeline {
  /** The number of the newest cut, or 0. */
  readonly atMs: number
  /** Cuts before the last one up to this number have expired. */
  readonly expiredMs: number
  /** Oldest first: from this cut on, a cut's number is its time plus the offset. */
  readonly offsets?: readonly (readonly [fromCut: number, offsetMs: number])[]
  /** How long writers have run in total, by their monotonic clocks. */
  readonly runMs?: number
  /** Oldest first: the newest cut at some earlier values of `runMs`. */
  readonly marks?: readonly (readonly [runMs: number, cut: number])[]
}

export function timeOfCut({ offsets = [] }: Timeline, cut: number): number {
  return cut - (offsets.findLast(([fromCut]) => fromCut <= cut)?.[1] ?? 0)
}

/** Numbers a cut that is taken now. */
export function nextCut(timeline: Timeline, wallMs: number): Required<Pick<Timeline, 'atMs' | 'offsets'>> {
  const { offsets = [] } = timeline
  const timeMs = Math.floor(wallMs)
  const regular = timeMs + (offsets.at(-1)?.[1] ?? 0)
  if (regular > timeline.atMs) return { atMs: regular, offsets }
  const atMs = timeline.atMs + 1
  return { atMs, offsets: [...offsets, [atMs, atMs - timeMs]] }
}

/** Only running time counts, so neither a clock that jumps ahead nor a long downtime expires a cut. */
export function afterRunning(timeline: Timeline, elapsedMs: number, keepMs: number): Timeline {
  const { atMs, offsets = [] } = timeline
  const runMs = (timeline.runMs ?? 0) + Math.round(elapsedMs)
  const isExpired = ([markedMs]: readonly [number, number]): boolean => runMs - markedMs >= keepMs
  const expiredMs = Math.max(timeline.expiredMs, timeline.marks?.findLast(isExpired)?.[1] ?? 0)
  const marks = timeline.marks?.filter((mark) => !isExpired(mark)) ?? []
  const last = marks.at(-1)
  if (last === undefined || runMs - last[0] >= keepMs / expirySteps) marks.push([runMs, atMs])
  const firstUsed = offsets.findLastIndex(([fromCut]) => fromCut <= expiredMs)
  return { atMs, runMs, marks, expiredMs, offsets: offsets.slice(Math.max(0, firstUsed)) }
}

/**
 * The last of these cuts up to a time, or undefined if all are later.
 * @throws {Fault} `record-unknown` if a wrong clock has made the time ambiguous
 */
export function lastCutUpTo(timeline: Timeline, cuts: readonly number[], timeMs: number): number | undefined {
  if (timeMs === Infinity) return cuts.at(-1)
  const timeOf = (cut: number): number => timeOfCut(timeline, cut)
  const early = cuts.filter((cut) => timeOf(cut) <= timeMs)
  const last = early.at(-1)
  if (last === undefined) return undefined
  const nearest = early.reduce((best, cut) => (timeOf(cut) >= timeOf(best) ? cut : best))
  // A time before the oldest cut may mean a cut that has expired or is lost.
  const [oldest = last] = cuts
  const rival = timeOf(oldest) > timeMs ? oldest : nearest
  if (rival === last || timeOf(nearest) === timeMs) return nearest
  const [before, after] = [rival, last].map((cut) => new Date(timeOf(cut)).toISOString())
  throw new Fault(
    'record-unknown',
    `Cannot go back to that time: a clock was set back, so it may mean the cut of ${before} or the later cut of ${after}`,
    { hint: 'Pass one of these two times exactly.' },
  )
}
