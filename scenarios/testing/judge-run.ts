// Runs all applicable checkers over a run log.
import { accuracyOf, aftermathMsMax } from './history/member-faults.ts'
import { checkAccount } from './checkers/check-account.ts'
import { checkAccuracy } from './checkers/check-accuracy.ts'
import { checkAsk } from './checkers/check-ask.ts'
import { checkBlackout } from './checkers/check-blackout.ts'
import { checkDownCauses } from './checkers/check-down-causes.ts'
import { checkFifo } from './checkers/check-fifo.ts'
import { checkDownDelivery } from './checkers/check-down-delivery.ts'
import { checkOnce } from './checkers/check-once.ts'
import { checkSingle } from './checkers/check-single.ts'
import { checkView } from './checkers/check-view.ts'
import { moveWaitsOf } from './history/move-waits.ts'
import { judgeHistories } from './judge-histories.ts'
import type { EndEvent } from './checkers/check-down-causes.ts'
import type { History, HistoryEvent } from './history/history.ts'
import type { ActiveInterval } from './checkers/check-single.ts'
import type { OtherLine, RunLine, RunLog, LineHeader } from './history/run-log.ts'
import type { Verdict } from './checkers/verdict.ts'
import type { ViewInstalled } from './checkers/check-view.ts'

export interface Judgement {
  /** As in docs/reference/guarantees.md. */
  readonly guarantee: string
  readonly checker: string
  readonly title: string
  readonly verdict: Verdict
}

export interface JudgeOptions {
  /** Tolerance for late ask completion. */
  readonly askTickMs: number
  /** Maximum wait of an ask to a moving root; omit to skip the check. */
  readonly blackoutMsMax?: number
}

/** Returns one result per guarantee that the log covers, in a fixed order. */
export function judgeRun(log: RunLog, { askTickMs, blackoutMsMax }: JudgeOptions): Judgement[] {
  const history = historyOf(log)
  return [
    judged('M1 C-SINGLE', 'no root runs twice at the same time', checkSingle(incarnationsOf(log))),
    ...judgeViews(log),
    ...judgeRemovals(log),
    judged('D1 C-ONCE', 'a message is handled at most once', checkOnce(history)),
    judged('D2 C-ASK', 'an ask ends exactly once, in time', checkAsk(history, askTickMs)),
    judged('O1 C-FIFO', 'messages of one sender keep their order', checkFifo(history)),
    ...judgeAccounting(history),
    ...judgeWatches(log, history),
    ...judgeMoves(log, blackoutMsMax),
    ...judgeHistories(log).map((of) => judged(...of)),
  ]
}

/** Attached runs log no views. */
function judgeViews(log: RunLog): Judgement[] {
  if (!log.some(({ type }) => type === 'view')) return []
  return [judged('N1 C-VIEW', 'nodes agree on each membership view', checkView(viewsOf(log)))]
}

/** Removal latency is not checked, because quorum loss or further faults can delay it indefinitely. */
function judgeRemovals(log: RunLog): Judgement[] {
  const history = accuracyOf(log)
  if (history.length === 0) return []
  const bounds = { removedMsMax: Infinity, afterMsMax: aftermathMsMax, endMs: log.at(-1)?.atMs ?? 0 }
  return [judged('N5 C-ACCURACY', 'tolerated faults cause no removal', checkAccuracy(history, bounds))]
}

/** Dead letters are known only after a final audit. */
function judgeAccounting(history: History): Judgement[] {
  if (!history.some(({ type }) => type === 'books')) return []
  return [judged('D1 C-ACCOUNT', 'unhandled messages are accounted for', checkAccount(history))]
}

function judgeMoves(log: RunLog, msMax: number | undefined): Judgement[] {
  if (msMax === undefined || !log.some(({ type }) => type === 'moving')) return []
  return [
    judged('M5 C-BLACKOUT', 'the pause during a move is bounded', checkBlackout(moveWaitsOf(log), msMax)),
  ]
}

function judgeWatches(log: RunLog, history: History): Judgement[] {
  if (!history.some(({ type }) => type === 'watched')) return []
  const gone = goneNodes(log)
  const heard = checkDownDelivery(history, (watcher) => gone.has(watcher))
  const ends = log.some(({ type }) => type === 'home') ? checkDownCauses(endsOf(log)) : heard
  return [
    judged('S2 C-WATCH', 'a watcher is notified once, with the cause', heard.holds === false ? heard : ends),
  ]
}

function endsOf(log: RunLog): EndEvent[] {
  return log.flatMap((line): EndEvent[] => {
    switch (line.type) {
      case 'watched':
      case 'down':
      case 'home':
      case 'exit':
      case 'fault':
        return [line]
      case 'life': {
        const { atMs, event } = line
        return event.type === 'spawned' ? [{ type: 'begun', atMs, path: event.path }] : []
      }
      default:
        return []
    }
  })
}

function goneNodes(log: RunLog): ReadonlySet<string> {
  return new Set(log.flatMap((line) => (line.type === 'gone' ? [line.node] : [])))
}

function judged(ids: string, title: string, verdict: Verdict): Judgement {
  const [guarantee = '', checker = ''] = ids.split(' ')
  return { guarantee, checker, title, verdict }
}

/** An incarnation spans its first to its last message. Without an epoch, its start time is used instead. */
function incarnationsOf(log: RunLog): ActiveInterval[] {
  const lives = new Map<string, ActiveInterval & { untilMs: number }>()
  const told: ActiveInterval[] = []
  for (const line of log) {
    if (line.type === 'lived') told.push(line)
    if ((line.type !== 'received' && line.type !== 'handled') || line.life === undefined) continue
    const { by, life, epoch, node, atMs } = line
    // An actor that moves away and back has a new epoch.
    const key = `${by} ${node} ${life} ${epoch ?? ''}`
    const known = lives.get(key)
    if (known !== undefined) known.untilMs = Math.max(known.untilMs, atMs)
    else
      lives.set(key, { type: 'lived', identity: by, epoch: epoch ?? atMs, node, fromMs: atMs, untilMs: atMs })
  }
  return [...told, ...lives.values()]
}

/** One council log entry may change several members; keep the last view per index. */
function viewsOf(log: RunLog): ViewInstalled[] {
  const views = new Map<string, ViewInstalled>()
  for (const line of log) {
    if (line.type !== 'view') continue
    const { node, view, members } = line
    views.set(`${node} ${view}`, { type: 'installed', node, view, content: JSON.stringify(members) })
  }
  return [...views.values()]
}

/** Without the asks that died with their node. */
function historyOf(log: RunLog): History {
  const gone = goneNodes(log)
  const answered = new Set(log.flatMap((line) => (line.type === 'answered' ? [line.id] : [])))
  const isOpenForEver = (line: RunLine): boolean =>
    line.type === 'asked' && gone.has(line.node) && !answered.has(line.id)
  // The final shutdown excuses no message loss.
  const quietAt = log.findLastIndex(({ type }) => type === 'quiet')
  return log.flatMap((line, index): HistoryEvent[] => {
    if (isLoss(line)) return quietAt >= 0 && index > quietAt ? [] : [{ type: 'lost' }]
    if (isOther(line) || isOpenForEver(line)) return []
    return line.type === 'answered' ? [{ ...line, atMs: line.atMs - (line.stillMs ?? 0) }] : [line]
  })
}

const losses: ReadonlySet<string> = new Set([
  'thread-lost',
  'node-lost',
  'node-expelled',
  'node-failed',
  'letters-forgotten',
])

function isLoss(line: RunLine): boolean {
  return line.type === 'gone' || (line.type === 'note' && losses.has(line.kind))
}

const others: ReadonlySet<RunLine['type']> = new Set<OtherLine['type']>([
  'lived',
  'view',
  'gone',
  'fault',
  'letters',
  'acknowledged',
  'request',
  'stumbled',
  'moving',
  'quarantined',
  'call',
  'journal',
  'life',
  'home',
  'exit',
  'note',
])

function isOther(line: RunLine): line is LineHeader & OtherLine {
  return others.has(line.type)
}
