// Pure detector of blocked threads. The worker pool takes the samples and replaces the threads.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ThreadUsage } from '../../../runtime/contracts/threads.ts'

/** A thread blocked this long is replaced; detection and replacement take under two seconds in total. */
export const threadStallMsDefault = 1_000
/** The lowest `threadStallMs`. A garbage collection could exceed a lower one. */
export const threadStallMsMin = 100
/** The highest `threadStallMs`, which in effect turns the detection of stalls off. */
export const threadStallMsMax = 86_400_000
/** How long a thread may block while starting or loading modules. */
export const threadStartMsMax = 10_000
const samplesPerStall = 4

export interface StallLimits {
  readonly stallMs: number
  readonly startMsMax: number
  /** Sampling interval. */
  readonly lookMs: number
}

export interface ThreadSample {
  /** The monitor's monotonic time. */
  readonly atMs: number
  readonly usage: ThreadUsage
  /** Pings that it has answered, in all. */
  readonly pongs: number
  /** Module loading may block for longer than a handler. */
  readonly isLoading: boolean
}

/**
 * `well` · `loading` within the startup timeout · `ping` silent for half the limit, so probe it · `stalled` silent
 * beyond the limit with no response to the probe.
 */
export type StallVerdict = 'well' | 'loading' | 'ping' | 'stalled'

/** State carried between samples. */
export interface StallState {
  readonly sight: ThreadSample
  /** Time without activity, discounted for late samples. */
  readonly silentMs: number
  /** Time since the probe, if one was sent. */
  readonly askedMs: number | undefined
  readonly isStarted: boolean
}

export interface StallResult {
  readonly stall: StallState
  readonly verdict: StallVerdict
  /** For the event and the fault, in whole milliseconds. */
  readonly silentMs: number
}

/** The limits that belong to an option `threadStallMs`. @throws {Fault} `threads-invalid` */
export function stallLimits(stallMs: number = threadStallMsDefault): StallLimits {
  if (!(stallMs >= threadStallMsMin && stallMs <= threadStallMsMax)) {
    throw new Fault(
      'threads-invalid',
      `Cannot give threads ${String(stallMs)} ms without a turn: ${threadStallMsMin} to ${threadStallMsMax} ms may be`,
      { hint: 'Give threadStallMs in milliseconds, or leave it out for 1,000.' },
    )
  }
  return { stallMs, startMsMax: Math.max(threadStartMsMax, stallMs), lookMs: stallMs / samplesPerStall }
}

export function initialStallState(sight: ThreadSample): StallState {
  return { sight, silentMs: 0, askedMs: undefined, isStarted: false }
}

/**
 * Evaluates a sample. A turn, a ping response or idle time counts as activity; a long handler or `Atomics.wait`
 * shows none. The later a sample is, the less silence it adds: if the monitor was starved of CPU, the thread
 * probably was too.
 */
export function detectStall(before: StallState, sight: ThreadSample, limits: StallLimits): StallResult {
  const { usage, pongs } = sight
  const last = before.sight
  const hasTurned = usage.turns !== last.usage.turns || pongs !== last.pongs
  const isStarted = before.isStarted || hasTurned || !sight.isLoading
  if (hasTurned || usage.idleMs > last.usage.idleMs) {
    return {
      stall: { sight, silentMs: 0, askedMs: undefined, isStarted },
      verdict: isStarted && !sight.isLoading ? 'well' : 'loading',
      silentMs: 0,
    }
  }
  const elapsedMs = Math.max(0, sight.atMs - last.atMs)
  const starvedMs = Math.max(0, (usage.starvedMs ?? 0) - (last.usage.starvedMs ?? 0))
  const passedMs = Math.min(countedMs(elapsedMs, limits), Math.max(0, elapsedMs - starvedMs))
  const silentMs = before.silentMs + passedMs
  const askedMs = before.askedMs === undefined ? undefined : before.askedMs + passedMs
  const verdict = verdictOf({ silentMs, askedMs, isBusyStarting: !isStarted || sight.isLoading }, limits)
  const stall = { sight, silentMs, askedMs: verdict === 'ping' ? 0 : askedMs, isStarted }
  return { stall, verdict, silentMs: Math.round(silentMs) }
}

/** Elapsed time, discounted if the sample is late. */
function countedMs(passedMs: number, { lookMs }: StallLimits): number {
  return passedMs <= lookMs ? passedMs : lookMs ** 2 / passedMs
}

function verdictOf(
  seen: {
    readonly silentMs: number
    readonly askedMs: number | undefined
    readonly isBusyStarting: boolean
  },
  { stallMs, startMsMax, lookMs }: StallLimits,
): StallVerdict {
  const { silentMs, askedMs, isBusyStarting } = seen
  if (isBusyStarting) return silentMs >= startMsMax ? 'stalled' : 'loading'
  if (askedMs === undefined) return silentMs >= stallMs / 2 ? 'ping' : 'well'
  return silentMs >= stallMs && askedMs >= lookMs ? 'stalled' : 'well'
}
