// The history of a recorded run as lines, and the few of them that the first screen of a report shows.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { eventsOf } from '../timeline.ts'
import { changesText } from './fields.ts'
import { hasLeft, messageText } from './recording.ts'
import type { Outcome } from '../../simulation.ts'
import type { TimelineEvent } from '../timeline.ts'
import type { Handled, Recording, Sent } from './recording.ts'
import type { Suspicion } from './suspicions.ts'

const screenWidth = 220

export interface HistoryLine extends TimelineEvent {
  readonly node?: string | undefined
  readonly actors?: readonly string[]
  readonly source?: Sent | Handled
}

/** @param startMs the time of the workload's start */
export function historyOf(outcome: Outcome, { sent, handled }: Recording, startMs: number): HistoryLine[] {
  const lineOf = (source: Sent | Handled, text: string): HistoryLine => ({
    atMs: source.atMs - startMs,
    // Between the lines of the log that came before and after it.
    logged: source.logged - 0.5,
    text: escapeText(`${source.node === undefined ? '' : `[${source.node}] `}${text}`, 2_000),
    node: source.node,
    actors: [source.to, source.from ?? ''].filter((path) => path !== '' && !path.includes(' ')),
    source,
  })
  const reached = new Set(handled.map((one) => one.sent))
  const messages = [
    ...handled.filter(({ actor }) => actor !== 'built-in').map((one) => lineOf(one, handledText(one))),
    // The line of its handler shows any other.
    ...sent
      .filter((one) => hasLeft(one) && isWorthALine(one, reached.has(one)))
      .map((one) => lineOf(one, sentText(one, reached.has(one)))),
  ].toSorted((a, b) => (a.source?.order ?? 0) - (b.source?.order ?? 0))
  return [...eventsOf(outcome), ...messages].toSorted((a, b) => a.logged - b.logged)
}

function isWorthALine({ kind, isAnswered, isFromTest, timer }: Sent, isHandled: boolean): boolean {
  if (kind === 'tell') return !isHandled
  if (kind === 'ask') return !isAnswered && !isFromTest
  return kind === 'call' || kind === 'every' || timer?.isDurable === false
}

function handledText(one: Handled): string {
  const { to, sent, from = sent?.from, changes, reply, outcome, isLost, place } = one
  const sender = from === undefined || (from === to && sent === undefined) ? '' : ` from ${from}`
  const result = {
    running: ' → never ended',
    returned: reply === '' ? '' : ` → ${reply}`,
    refused: ` → refused: ${reply}`,
    threw: ` → threw: ${reply}`,
  }
  return [
    `${to} handles ${messageText(one)}${sender}${sent?.place === undefined ? '' : ` (${sent.place})`}`,
    changes.length === 0
      ? result[outcome]
      : `: ${changesText(changes, 20)}${outcome === 'returned' ? '' : result[outcome]}`,
    place === undefined || (changes.length === 0 && outcome === 'returned') ? '' : ` (handler: ${place})`,
    isLost ? ', NOT STORED' : '',
  ].join('')
}

function sentText(one: Sent, isHandled: boolean): string {
  const { kind, from, to, name, timer, isAnswered, place } = one
  const where = place === undefined ? '' : ` (${place})`
  if (timer !== undefined) return `${to} calls ${kind}(${timer.ms}, '${name}')${where}`
  if (kind === 'call')
    return `${from} calls ${one.text === '' ? name : messageText(one)}${where}${isAnswered ? '' : ', and gets no reply'}`
  return `${from} ${kind}s ${to} ${messageText(one)}${where}${isHandled ? ', and gets no reply' : ', NEVER HANDLED'}`
}

/**
 * Chooses the faults, the evidence of the suspicions, and then the nearest events that concern the failed check. A run
 * of lines that differ only in their numbers is folded into its first.
 */
export function firstScreenOf(
  history: readonly HistoryLine[],
  {
    suspicions,
    concerned,
    count,
  }: { suspicions: readonly Suspicion[]; concerned: ReadonlySet<string>; count: number },
): HistoryLine[] {
  const evidence = new Set(suspicions.flatMap((one) => one.evidence))
  const isFailure = ({ text }: HistoryLine): boolean => /^the (workload|check) fails$/.test(text)
  const isKept = (line: HistoryLine): boolean =>
    isFailure(line) || line.fault !== undefined || (line.source !== undefined && evidence.has(line.source))
  const matters = ({ source, actors = [] }: HistoryLine): boolean => {
    if (source === undefined) return true
    if ('changes' in source && source.changes.length === 0 && source.outcome === 'returned') return false
    return concerned.size === 0 || actors.some((one) => concerned.has(one))
  }
  const lines = folded(
    history.filter((line) => isKept(line) || matters(line)),
    isKept,
  )
  const first = new Set<unknown>(suspicions[0]?.evidence)
  // A failure of the workload has a time. One of a check is best explained by the first fault, or else by the end.
  const anchors = [
    lines.findLastIndex(({ source }) => first.has(source)),
    lines.findIndex(({ text }) => text === 'the workload fails'),
    lines.findIndex(({ fault }) => fault !== undefined),
  ]
  const anchor = anchors.find((index) => index >= 0) ?? lines.length
  const actors = new Set(suspicions[0]?.actors)
  const distanceOf = (line: HistoryLine, index: number): number => {
    if (first.has(line.source) || isFailure(line)) return -2
    if (isKept(line) && line.fault?.phase !== 'end') return -1 / (2 + Math.abs(index - anchor))
    const named = line.actors ?? line.text.split(/[\s:"]+/)
    const closeness = named.some((one) => actors.has(one))
      ? 400
      : named.some((one) => concerned.has(one))
        ? 100
        : 1
    return Math.abs(index - anchor) / closeness
  }
  return lines
    .map((line, index) => ({ line, index, distance: distanceOf(line, index) }))
    .toSorted((a, b) => a.distance - b.distance)
    .slice(0, count)
    .toSorted((a, b) => a.index - b.index)
    .map(({ line }) => Object.assign({}, line, { text: escapeText(line.text, screenWidth) }))
}

/** Folds the repetitions between two lines that must stay. */
function folded(lines: readonly HistoryLine[], isKept: (line: HistoryLine) => boolean): HistoryLine[] {
  const groups: HistoryLine[][] = []
  const open = new Map<string, HistoryLine[]>()
  for (const line of lines) {
    if (isKept(line)) open.clear()
    // Digits within a name, as in `order/17`, tell two things apart.
    const shape = line.text.replaceAll(/(?<![\w/-])-?\d[\d.:TZ-]*/g, '0')
    const group = open.get(shape)
    if (group !== undefined) group.push(line)
    else {
      groups.push([line])
      if (!isKept(line)) open.set(shape, groups.at(-1) ?? [])
    }
  }
  const result = groups.flatMap((group) => {
    const [first, last] = [group[0], group.at(-1)]
    if (group.length < 3 || first === undefined || last === undefined) return group
    return Object.assign({}, first, {
      text: `${group.length} times until ${Math.round(last.atMs)} ms: ${first.text}`,
    })
  })
  return result.toSorted((a, b) => a.atMs - b.atMs || a.logged - b.logged)
}
