// The history of a recorded run as lines.
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { eventsOf } from '../timeline.ts'
import { changesText } from './fields.ts'
import {
  attemptText,
  callText,
  conversionText,
  hasLeft,
  invocationText,
  messageKey,
  messageText,
  placeText,
  uncompensated,
  wasRefused,
} from './recording.ts'
import type { Outcome } from '../../simulation.ts'
import type { TimelineEvent } from '../timeline.ts'
import type { Suspicion } from './causes/suspicion.ts'
import type { Attempt, Handled, Invocation, Recorded, Recording, Run, Sent } from './recording.ts'

export interface HistoryLine extends TimelineEvent {
  readonly node?: string | undefined
  readonly actors?: readonly string[]
  readonly source?: Recorded
  /** The possible cause whose loss it shows. */
  readonly lossOf?: Suspicion
  readonly isExit?: boolean
}

/** @param startMs the time of the workload's start */
export function historyOf(
  outcome: Outcome,
  recording: Recording,
  {
    startMs,
    suspicions,
    wrongChange,
  }: { startMs: number; suspicions: readonly Suspicion[]; wrongChange: Handled | undefined },
): HistoryLine[] {
  const { sent, handled, attempts, runs, commands } = recording
  const requestsOf = Map.groupBy(sent, ({ command }) => command)
  const lineOf = (source: Recorded, text: string): HistoryLine => ({
    atMs: source.atMs - startMs,
    // Between the lines of the log that came before and after it.
    logged: source.logged - 0.5,
    text: escapeText(
      `${source.node === undefined ? '' : `[${source.node}] `}${source === wrongChange ? 'FIRST WRONG CHANGE? ' : ''}${text}`,
      2_000,
    ),
    node: source.node,
    actors: actorsOf(source, requestsOf).filter((path) => path !== '' && !path.includes(' ')),
    source,
  })
  const waiting = waitingTimers(recording)
  const evidence = new Set(suspicions.flatMap((one) => one.evidence))
  const reached = new Set(handled.map((one) => one.sent))
  const lastStored = new Map(
    handled.filter(({ isLost }) => !isLost).map((one) => [messageKey(one), one.order]),
  )
  const isRedone = (one: Handled): boolean => (lastStored.get(messageKey(one)) ?? 0) > one.order
  const messages = [
    ...attempts.map((one) => lineOf(one, attemptLine(one))),
    ...commands.map((one) => lineOf(one, invocationLine(one))),
    ...runs.map((one) => lineOf(one, runText(one))),
    ...handled
      .filter(({ actor }) => actor !== 'built-in')
      .map((one) => lineOf(one, handledText(one) + lossText(one, isRedone(one)))),
    ...waiting.map((one) => lineOf(one, `${sentText(one, false)}, which has not fired before the check`)),
    // The line of its handler shows any other.
    ...sent
      .filter(
        (one) =>
          hasLeft(one) &&
          (isWorthALine(one, reached.has(one)) ||
            (evidence.has(one) && one.kind === 'ask' && !reached.has(one))),
      )
      .map((one) => lineOf(one, sentText(one, reached.has(one)))),
  ].toSorted((a, b) => (a.source?.order ?? 0) - (b.source?.order ?? 0))
  const losses = suspicions.flatMap((lossOf): HistoryLine[] => {
    const { loss, actors } = lossOf
    if (loss === undefined) return []
    const logged = outcome.log.findLastIndex(({ atMs }) => atMs < loss.atMs) + 0.5
    return [{ atMs: loss.atMs - startMs, logged, text: escapeText(loss.text, 2_000), actors, lossOf }]
  })
  return [...eventsOf(outcome), ...exitsOf(outcome, startMs), ...losses, ...messages].toSorted(
    (a, b) => a.logged - b.logged || a.atMs - b.atMs,
  )
}

/** The durable timers that are still set at the end. */
function waitingTimers({ sent, handled }: Recording): Sent[] {
  const fired = new Set(handled.map(({ timer }) => timer))
  const changes = sent.filter((one) => (one.timer !== undefined || one.kind === 'cancel') && hasLeft(one))
  const last = new Map(changes.map((one) => [`${one.to} ${one.key}`, one]))
  return [...last.values()].filter(
    (one) => one.kind === 'after' && one.timer?.isDurable === true && !fired.has(one),
  )
}

function actorsOf(source: Recorded, requestsOf: ReadonlyMap<unknown, readonly Sent[]>): string[] {
  if ('payload' in source) return [source.to, source.from ?? '']
  if ('command' in source) return (requestsOf.get(source) ?? []).map(({ to }) => to)
  return ['run' in source ? source.run : source.path]
}

function attemptLine(one: Attempt): string {
  const result = { running: 'begins, and never ends', returned: 'succeeds', threw: `throws ${one.error}` }
  return `${attemptText(one)} ${result[one.outcome]}`
}

function invocationLine(one: Invocation): string {
  const { outcome, reply, faultCode, thrownAt, place } = one
  const result = {
    running: 'begins, and never ends',
    returned: `returns ${reply || 'nothing'}`,
    refused: `fails with ${faultCode}: ${reply}`,
    threw: `throws ${reply}`,
  }
  return `${invocationText(one)}${placeText(place)} ${result[outcome]}${placeText(thrownAt)}`
}

function runText(run: Run): string {
  const { path, status, reason, steps, faultCode, thrownAt } = run
  if (status === 'running' || status === 'compensating')
    return `${path} is still ${status}${listed(
      'it waits for',
      steps.filter((one) => one.status === 'running' || one.status === 'waiting'),
    )}`
  const failedAt =
    thrownAt ?? steps.findLast((one) => one.status === 'failed' && one.faultCode === faultCode)?.place
  return `${path} ends as ${status}${listed('no compensation for', uncompensated(run))}${reason === undefined ? '' : `; reason${placeText(failedAt)}: ${reason}`}`
}

/** Only a change that nobody repeats or hears of is alarming. An ask is answered after its change is stored. */
function lossText({ isLost, sent }: Handled, isRedone: boolean): string {
  if (!isLost) return ''
  if (sent?.kind === 'tell') return ', NOT STORED'
  if (isRedone) return ', undone and handled again later'
  return sent?.kind === 'ask' ? ', undone' : ', NOT STORED'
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
  return ['call', 'every', 'cancel', 'task', 'stash'].includes(kind) || timer?.isDurable === false
}

export function handledText(one: Handled): string {
  const { to, sent, from = sent?.from, changes, reply, outcome, place, thrownAt } = one
  if (one.versions !== undefined)
    return `${conversionText(one)}${placeText(place)}: ${changesText(changes, 20, true)}`
  const source = one.timer === undefined ? from : `a timer${placeText(one.timer.place)}`
  const sender = source === undefined || (source === to && sent === undefined) ? '' : ` from ${source}`
  const result = {
    running: ' → never ended',
    returned: reply === '' ? '' : ` → ${reply}`,
    refused: ` → refused: ${reply}${thrownAt === place ? '' : placeText(thrownAt)}`,
    threw: ` → threw: ${reply}`,
  }
  const isPlaced =
    place === undefined || (changes.length > 0 && changes.every((change) => change.place !== undefined))
  const handler = isPlaced ? '' : ` (handler: ${place})`
  const message = `${to} handles ${messageText(one)}${sender}${placeText(sent?.place)}`
  if (changes.length === 0) return `${message}${handler}${result[outcome]}`
  return `${message}: ${changesText(changes, 20, true)}${outcome === 'returned' ? '' : result[outcome]}${handler}`
}

function sentText(one: Sent, isHandled: boolean): string {
  const { kind, from, to, name, timer, isAnswered, place } = one
  const where = placeText(place)
  if (timer !== undefined)
    return `${to} calls ${kind}(${timer.ms}, '${name}'${one.text && `, ${one.text}`})${where}${timer.isDurable ? '' : ', not durable'}`
  if (kind === 'cancel') return `${to} calls cancel('${name}')${where}`
  if (kind === 'task') return `${to} starts a task${where}`
  if (kind === 'stash') return `${to} stashes ${messageText(one)}${where}`
  if (kind === 'call') {
    const result = isAnswered ? (one.failure?.replace(/^/, ' → ') ?? '') : ', and gets no reply'
    return `${from} calls ${callText(one)}${where}${one.isUndelivered ? ', which does not arrive' : result}`
  }
  const request = `${from} ${kind}s ${to} ${messageText(one)}${where}`
  if (wasRefused(one)) return `${request} → refused: ${one.faultCode}`
  // The sender of an ask learns that it has failed, and may repeat it.
  if (kind === 'tell' && !isHandled) return `${request}, NEVER HANDLED`
  if (one.isAnswered && one.failure === undefined)
    return `${request} → the stored reply of its key '${one.key}'`
  return `${request}${one.faultCode === undefined ? ', and gets no reply' : ` → ${one.faultCode}`}`
}

function listed(title: string, steps: Run['steps']): string {
  const names = steps.map(({ name, place }) => `"${name}"${placeText(place)}`)
  return names.length === 0 ? '' : `; ${title} ${names.join(', ')}`
}
