// The history of a recorded run as lines.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { eventsOf } from '../timeline.ts'
import { changesText } from './fields.ts'
import { hasLeft, messageText, wasRefused } from './recording.ts'
import type { Outcome } from '../../simulation.ts'
import type { TimelineEvent } from '../timeline.ts'
import type { Handled, Recording, Sent } from './recording.ts'

export interface HistoryLine extends TimelineEvent {
  readonly node?: string | undefined
  readonly actors?: readonly string[]
  readonly source?: Sent | Handled
  readonly isExit?: boolean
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
  return [...eventsOf(outcome), ...exitsOf(outcome, startMs), ...messages].toSorted(
    (a, b) => a.logged - b.logged,
  )
}

/** A graceful stop can outlast its fault. A kill takes no time, and has its fault's line. */
function exitsOf({ log }: Outcome, startMs: number): HistoryLine[] {
  const faultTimes = new Set(log.filter(({ type }) => type === 'fault').map(({ atMs }) => atMs))
  return log.flatMap(({ type, node: label, atMs }, logged) => {
    if (type !== 'gone' || faultTimes.has(atMs)) return []
    const node = label.replace(/\.\d+$/, '')
    return { atMs: atMs - startMs, logged, node, text: `node ${node} has stopped`, isExit: true }
  })
}

function isWorthALine({ kind, isAnswered, isFromTest, timer }: Sent, isHandled: boolean): boolean {
  if (kind === 'tell') return !isHandled
  if (kind === 'ask') return !isAnswered && !isFromTest
  return kind === 'call' || kind === 'every' || timer?.isDurable === false
}

export function handledText(one: Handled): string {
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
  const request = `${from} ${kind}s ${to} ${messageText(one)}${where}`
  if (wasRefused(one)) return `${request} → refused: ${one.faultCode}`
  const failure = one.faultCode === undefined ? '' : ` → ${one.faultCode}`
  if (!isHandled) return `${request}${failure}, NEVER HANDLED`
  return `${request}${failure || ', and gets no reply'}`
}
