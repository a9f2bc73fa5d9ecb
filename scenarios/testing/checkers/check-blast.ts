// C-BLAST: the main thread stays responsive while a worker thread blocks or dies.
import { broken, kept } from './verdict.ts'
import type { RunLog } from '../history/run-log.ts'
import type { Verdict } from './verdict.ts'

/** Maximum gap between replies on the main thread during a worker fault, in milliseconds. */
export const blastMsMax = 1_000
/** Recovery time after an unrelated fault. */
const aftermathMs = 500

interface Silence {
  readonly node: string
  readonly fault: string
  readonly ms: number
}

/** Guarantee S3. The main thread asks continuously; actors outside the faulty thread must keep replying. */
export function checkBlast(log: RunLog): Verdict {
  const silences = silencesOf(log)
  const [first] = silences
  if (first === undefined) return kept(0, 'thread faults')
  const longest = silences.reduce((most, one) => (one.ms > most.ms ? one : most), first)
  const { node, fault, ms } = longest
  if (ms > blastMsMax) return broken(`${node} got no answer for ${ms.toFixed(0)} ms during ${fault}`)
  return {
    holds: true,
    reason: `kept over ${silences.length} thread faults, the longest gap was ${ms.toFixed(0)} ms`,
  }
}

interface Span {
  readonly number: number
  readonly fault: string
  readonly on: readonly string[]
  readonly fromMs: number
  readonly untilMs: number
}

/** Ignores thread faults that overlap other faults, which could also delay replies. */
function silencesOf(log: RunLog): Silence[] {
  const spans = spansOf(log)
  const isAlone = ({ number, fromMs, untilMs }: Span): boolean =>
    spans.every((one) => one.number === number || one.fromMs > untilMs || one.untilMs + aftermathMs < fromMs)
  return spans
    .filter((span) => span.fault.startsWith('thread-') && isAlone(span))
    .flatMap((span) =>
      span.on.map((node) => ({ node, fault: span.fault, ms: longestSilence(log, node, span) })),
    )
}

function spansOf(log: RunLog): Span[] {
  const faults = log.flatMap((line) => (line.type === 'fault' ? [line] : []))
  return faults.flatMap(({ number, fault, phase, on, atMs }) => {
    const end = faults.find((one) => one.number === number && one.phase === 'end')
    return phase === 'end' ? [] : [{ number, fault, on, fromMs: atMs, untilMs: end?.atMs ?? atMs }]
  })
}

function longestSilence(log: RunLog, node: string, { fromMs, untilMs }: Span): number {
  const answers = log.filter(
    (line) =>
      line.type === 'answered' &&
      line.node.startsWith(`${node}.`) &&
      line.atMs > fromMs &&
      line.atMs < untilMs,
  )
  const times = [fromMs, ...answers.map(({ atMs }) => atMs), untilMs]
  return times.reduce((most, atMs, index) => Math.max(most, atMs - (times[index - 1] ?? atMs)), 0)
}
