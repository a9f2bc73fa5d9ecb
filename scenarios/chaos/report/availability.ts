// The share of the workload's durable writes that succeeded in time during a fault.
import { takeoverMsMax } from '../check-liveness.ts'
import type { RunLog } from '../../testing/history/run-log.ts'

const timelyMs = 1_000

/** Shares from 0 to 1; null without writes. */
export interface Availability {
  /** Of the writes that began in the fault's first 20 s. */
  readonly atFirst: number | null
  readonly afterwards: number | null
}

/** Leaves out the writes of a single victim, whose clients would use another node. */
export function availabilityOf(log: RunLog, number: number): Availability {
  const [begin, end] = log.filter((line) => line.type === 'fault').filter((line) => line.number === number)
  if (begin === undefined || end === undefined) return { atFirst: null, afterwards: null }
  const writes = log
    .filter((line) => line.type === 'request')
    .filter(({ from }) => begin.on.length > 1 || from !== begin.on[0])
  const shareOf = (fromMs: number, untilMs: number): number | null => {
    const begun = writes.filter(({ atMs, tookMs }) => atMs - tookMs >= fromMs && atMs - tookMs < untilMs)
    return begun.length === 0
      ? null
      : begun.filter(({ isOk, tookMs }) => isOk && tookMs <= timelyMs).length / begun.length
  }
  const settledMs = Math.min(end.atMs, begin.atMs + takeoverMsMax)
  return { atFirst: shareOf(begin.atMs, settledMs), afterwards: shareOf(settledMs, end.atMs) }
}

/** Whether a write was under way when a fault began. */
export function hasMetWrite(log: RunLog, number: number): boolean {
  const beginMs = log.find((line) => line.type === 'fault' && line.number === number)?.atMs ?? Infinity
  return log.some(
    (line) => line.type === 'request' && line.atMs >= beginMs && line.atMs - line.tookMs <= beginMs,
  )
}

/** Such as `76.0 %, then 100.0 %`. */
export function availabilityText(availability: Availability | undefined): string {
  const shares = [availability?.atFirst, availability?.afterwards].filter(
    (share) => typeof share === 'number',
  )
  return shares.map((share) => `${(Math.floor(1_000 * share) / 10).toFixed(1)} %`).join(', then ') || '–'
}
