// Chooses the few lines of a history that the first screen of a report shows.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { mentions } from './focus.ts'
import { folded } from './folding.ts'
import type { Suspicion } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { HistoryLine } from './history.ts'
import type { Handled, Sent } from './recording.ts'

const screenWidth = 220
/** How many of the earlier requests of its sender are shown with a piece of evidence. */
const inputsShown = 2
/** A line's distance from the anchor is divided by this. */
const closeness = { named: 4_000, suspect: 400, lastAsked: 200, concerned: 100, other: 1 }

/** The faults, the evidence of the suspicions, and then the nearest events that concern the failure. */
export function firstScreenOf(
  history: readonly HistoryLine[],
  { suspicions, focus, count }: { suspicions: readonly Suspicion[]; focus: Focus; count: number },
): HistoryLine[] {
  const withInputs = suspicions.map(({ evidence }) =>
    evidence.flatMap((one) => [...inputsOf(one, history), one]),
  )
  const [evidence, first] = [new Set<unknown>(withInputs.flat()), new Set<unknown>(withInputs[0])]
  const isKept = (line: HistoryLine): boolean =>
    isFailure(line) || line.fault !== undefined || evidence.has(line.source)
  const matters = ({ source, text, actors = [] }: HistoryLine): boolean => {
    if (source === undefined) return true
    if ('changes' in source && source.changes.length === 0 && source.outcome === 'returned') return false
    return focus.actors.size === 0 || actors.some((one) => focus.actors.has(one)) || mentions(focus, text)
  }
  const lines = folded(
    history.filter((line) => isKept(line) || matters(line)),
    isKept,
  )
  // A failure of the workload has a time. One of a check is best explained by the first fault, or else by the end.
  const anchors = [
    lines.findLastIndex(({ source }) => first.has(source)),
    lines.findIndex(({ text }) => text === 'the workload fails'),
    lines.findIndex(({ fault }) => fault !== undefined),
  ]
  const anchor = anchors.find((index) => index >= 0) ?? lines.length
  const suspects = new Set(suspicions[0]?.actors)
  const closenessOf = ({ text, actors = text.split(/[\s:"]+/) }: HistoryLine): number => {
    if (mentions(focus, text)) return closeness.named
    if (actors.some((one) => suspects.has(one))) return closeness.suspect
    if (actors.some((one) => one === focus.lastAsked)) return closeness.lastAsked
    return actors.some((one) => focus.actors.has(one)) ? closeness.concerned : closeness.other
  }
  return nearest(lines, count, (line, index) => {
    if (first.has(line.source) || isFailure(line)) return -2
    if (isKept(line) && line.fault?.phase !== 'end') return -1 / (2 + Math.abs(index - anchor))
    return Math.abs(index - anchor) / closenessOf(line)
  })
}

/** For a failure that is Troupe's own: the last faults and stops, without the app's messages. */
export function clusterScreenOf(history: readonly HistoryLine[], count: number): HistoryLine[] {
  const lines = history.filter(({ fault, isExit }) => fault !== undefined || isExit === true)
  return nearest(lines, count, (_, index) => -index)
}

function isFailure({ text }: HistoryLine): boolean {
  return /^the (workload|check) fails$/.test(text)
}

/** The last requests of the same handler, command or run, from whose replies it may have computed this one. */
function inputsOf(one: Sent | Handled, history: readonly HistoryLine[]): Handled[] {
  const sent = 'changes' in one ? one.sent : one
  if (sent?.sequence === undefined || sent.isFromTest) return []
  return history
    .flatMap(({ source }) => (source !== undefined && 'changes' in source ? source : []))
    .filter(
      (other) =>
        other.order < sent.order && other.sent?.kind === 'ask' && other.sent.sequence === sent.sequence,
    )
    .slice(-inputsShown)
}

function nearest(
  lines: readonly HistoryLine[],
  count: number,
  distanceOf: (line: HistoryLine, index: number) => number,
): HistoryLine[] {
  return lines
    .map((line, index) => ({ line, index, distance: distanceOf(line, index) }))
    .toSorted((a, b) => a.distance - b.distance)
    .slice(0, count)
    .toSorted((a, b) => a.index - b.index)
    .map(({ line }) => Object.assign({}, line, { text: escapeText(line.text, screenWidth) }))
}
