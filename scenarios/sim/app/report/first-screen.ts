// Chooses the few lines of a history that the first screen of a report shows.
import { cut, withShortIds } from '../timeline.ts'
import { isIdle } from './changes/last-changes.ts'
import { carries, mentions } from './focus.ts'
import { folded } from './folding.ts'
import type { Suspicion } from './causes/suspicion.ts'
import type { Focus } from './focus.ts'
import type { HistoryLine } from './history.ts'
import type { Handled, Recorded } from './recording.ts'

const screenWidth = 220
/** How many of the earlier requests of its sender are shown with a piece of evidence. */
const inputsShown = 2
/** How many faults are shown before the events that concern the failure. The failure lists them all. */
const faultsFirst = 2
/** How many of the last events of each named actor come before its other events. */
const lastEventsFirst = 3

/** The order in which lines get a place. Within a tier, the nearest to the anchor is first. */
const tiers = {
  cause: 0,
  ending: 1,
  nearFault: 2,
  change: 3,
  last: 4,
  otherCause: 5,
  named: 6,
  fault: 7,
  subject: 8,
  concerned: 9,
  other: 10,
}

export interface Screen {
  readonly suspicions: readonly Suspicion[]
  /** The messages that have changed the subject. */
  readonly changes: readonly Handled[]
  readonly wrongChange: Handled | undefined
  readonly focus: Focus
  readonly count: number
}

/** The evidence of the suspicions, the events of what the failure names, and the faults. */
export function firstScreenOf(
  history: readonly HistoryLine[],
  { suspicions, changes, wrongChange, focus, count }: Screen,
): HistoryLine[] {
  const withInputs = suspicions.map((suspicion) => [
    suspicion,
    ...suspicion.evidence.flatMap((one) => [...inputsOf(one, history), one]),
  ])
  const [evidence, first] = [new Set<unknown>(withInputs.flat()), new Set<unknown>(withInputs[0])]
  if (wrongChange !== undefined) for (const own of [evidence, first]) own.add(wrongChange)
  const isKept = (line: HistoryLine): boolean =>
    isFailure(line) || line.fault !== undefined || evidence.has(line.source ?? line.lossOf)
  const isNamed = ({ source, text }: HistoryLine): boolean =>
    source !== undefined && 'payload' in source ? carries(focus, source) : mentions(focus, text)
  const suspects = new Set(suspicions[0]?.actors)
  const matters = (line: HistoryLine): boolean => {
    const { source, text } = line
    // An error of any actor may explain the failure.
    if (source === undefined && text.startsWith('Cannot ')) return true
    // The lines of its messages show what a successful command has done.
    if (source && !('payload' in source) && 'command' in source && source.outcome === 'returned') return false
    if (isNamed(line))
      return source === undefined || !('changes' in source) || source.sent?.isFromCheck !== true
    if (source && 'changes' in source && source.changes.length === 0 && source.outcome === 'returned')
      return isIdle(source) && focus.subject.entities.has(source.to)
    if (focus.subject.entities.size === 0)
      return source === undefined || focus.actors.size === 0 || involves(line, focus.actors)
    return involves(line, focus.subject.entities) || involves(line, suspects)
  }
  const lines = folded(
    history.filter((line) => isKept(line) || matters(line)),
    isKept,
  )
  // A failure of the workload has a time. One of a check is best explained by the first fault, or else by the end.
  const anchors = [
    lines.findLastIndex(({ source }) => first.has(source)),
    lines.findIndex(({ text }) => text === 'the workload fails'),
    lines.findLastIndex((line) => line.source !== undefined && isNamed(line)),
    lines.findIndex(({ fault }) => fault !== undefined),
  ]
  const anchor = anchors.find((index) => index >= 0) ?? lines.length
  const faults = lines.filter(
    ({ fault }, index) => fault !== undefined && fault.phase !== 'end' && index <= anchor,
  )
  const nearFaults = new Set(faults.slice(-faultsFirst))
  const recorded = lines.filter(({ source }) => source !== undefined)
  const last = new Set([
    ...recorded.filter(isNamed).slice(-lastEventsFirst),
    ...recorded.filter((line) => involves(line, focus.subject.entities)).slice(-lastEventsFirst),
  ])
  const ofSubject = new Set<unknown>(changes)
  const tierOf = (line: HistoryLine): number => {
    const { source, lossOf, fault } = line
    if (first.has(source ?? lossOf) || isFailure(line)) return tiers.cause
    if (source && 'steps' in source && (isNamed(line) || focus.subject.entities.has(source.path)))
      return tiers.ending
    if (nearFaults.has(line)) return tiers.nearFault
    if (ofSubject.has(source)) return tiers.change
    if (last.has(line)) return tiers.last
    if (evidence.has(source ?? lossOf)) return tiers.otherCause
    if (fault !== undefined) return fault.phase === 'end' ? tiers.other : tiers.fault
    // A recorded event names its line, and a line of the log often repeats it.
    if (isNamed(line)) return source === undefined ? tiers.subject : tiers.named
    if (source !== undefined && 'to' in source && focus.subject.entities.has(source.to)) return tiers.subject
    if (involves(line, focus.subject.entities)) return tiers.concerned
    return involves(line, suspects) || involves(line, focus.actors) ? tiers.concerned : tiers.other
  }
  return nearest(lines, count, (line, index) => tierOf(line) * (lines.length + 1) + Math.abs(index - anchor))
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
function inputsOf(one: Recorded, history: readonly HistoryLine[]): Handled[] {
  if (!('payload' in one)) return []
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
    .map(({ line }) => Object.assign({}, line, { text: cut(withShortIds(line.text), screenWidth) }))
}

function involves({ text, actors = text.split(/[\s:"]+/) }: HistoryLine, some: ReadonlySet<string>): boolean {
  return actors.some((one) => some.has(one))
}
