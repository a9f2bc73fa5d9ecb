// The state of a durable queue, and which requests its limits admit.
import { countsOf, setHolder } from './queue-counts.ts'
import type { SlotCount } from './queue-counts.ts'
import type { Events } from '../../../runtime/definitions/actor.ts'

export interface QueueLimits {
  /** How many run at the same time. */
  readonly concurrency?: number
  /** How many start within any period of this length. */
  readonly rate?: { readonly count: number; readonly perMs: number }
}

export interface QueueOptions extends QueueLimits {
  /** Limits for each `key` of the requests. */
  readonly perKey?: QueueLimits
}

export interface QueueRequest {
  readonly id: string
  /** The path of the run. */
  readonly run: string
  readonly key: string
  readonly priority: number
}

/** When a start stops counting against the overall rate, and against that of its key. */
type RateEnds = readonly [overall: number, perKey: number]

interface Holder extends QueueRequest {
  readonly isStarted: boolean
  /** Set once the run has given up an attempt whose function may still be running. */
  readonly leaseEndMs?: number
}

export interface QueueState {
  /** By priority, in the order of arrival. */
  readonly waiting: Map<number, Map<string, QueueRequest>>
  /** Of the waiting requests, by id. */
  readonly priorities: Map<string, number>
  readonly holders: Map<string, Holder>
  starts: { readonly key: string; readonly untilMs: RateEnds }[]
  checkedMs: number
}

export interface QueueEvents {
  requested: QueueRequest
  admitted: { readonly ids: readonly string[]; readonly nowMs: number }
  started: { readonly id: string; readonly untilMs: RateEnds }
  released: { readonly id: string; readonly untilMs: RateEnds }
  lingered: { readonly id: string; readonly leaseEndMs: number }
  checked: number
}

export function newQueueState(): QueueState {
  return { waiting: new Map(), priorities: new Map(), holders: new Map(), starts: [], checkedMs: 0 }
}

export const queueEvents: Events<QueueState, QueueEvents> = {
  requested({ waiting, priorities }, request) {
    const { id, priority } = request
    waiting.set(priority, (waiting.get(priority) ?? new Map<string, QueueRequest>()).set(id, request))
    priorities.set(id, priority)
  },
  admitted(state, { ids, nowMs }) {
    if (state.holders.size === 0) state.checkedMs = nowMs
    for (const request of ids.flatMap((id) => takeWaiting(state, id) ?? []))
      setHolder(state.holders, request.id, { ...request, isStarted: false })
    state.starts = state.starts.filter(({ untilMs }) => Math.max(...untilMs) > nowMs)
  },
  started: markStarted,
  released(state, release) {
    // It may have started and ended while its confirmation was lost.
    markStarted(state, release)
    setHolder(state.holders, release.id, undefined)
    takeWaiting(state, release.id)
  },
  lingered({ holders }, { id, leaseEndMs }) {
    const holder = holders.get(id)
    if (holder !== undefined) setHolder(holders, id, { ...holder, leaseEndMs })
  },
  checked(state, nowMs) {
    state.checkedMs = nowMs
  },
}

function markStarted(state: QueueState, { id, untilMs }: QueueEvents['started']): void {
  const holder = state.holders.get(id)
  if (holder?.isStarted !== false) return
  setHolder(state.holders, id, { ...holder, isStarted: true })
  state.starts.push({ key: holder.key, untilMs })
}

function takeWaiting({ waiting, priorities }: QueueState, id: string): QueueRequest | undefined {
  const priority = priorities.get(id) ?? 0
  const line = waiting.get(priority)
  const request = line?.get(id)
  priorities.delete(id)
  line?.delete(id)
  if (line?.size === 0) waiting.delete(priority)
  return request
}

/** Counts what uses one set of limits. */
class Usage {
  running: number
  recent: number

  constructor(slots: SlotCount | undefined) {
    this.running = slots?.running ?? 0
    this.recent = slots?.unstarted ?? 0
  }

  hasRoom({ concurrency = Infinity, rate }: QueueLimits = {}): boolean {
    return this.running < concurrency && this.recent < (rate?.count ?? Infinity)
  }
}

/** The highest priority goes first, and then the earliest. A key at its limit does not hold up the others. */
export function admissible(
  state: QueueState,
  options: QueueOptions,
  nowMs: number,
  countMax: number,
): QueueRequest[] {
  if (state.priorities.size === 0) return []
  const counts = countsOf(state.holders)
  const overall = new Usage(counts.overall)
  if (!overall.hasRoom(options)) return []
  const byKey = new Map<string, Usage>()
  const usageOf = (key: string): Usage =>
    byKey.get(key) ?? (byKey.set(key, new Usage(counts.byKey.get(key))).get(key) as Usage)
  for (const { key, untilMs } of state.starts) {
    if (untilMs[0] > nowMs) overall.recent++
    if (untilMs[1] > nowMs) usageOf(key).recent++
  }
  const admitted: QueueRequest[] = []
  for (const [, line] of [...state.waiting].toSorted(([a], [b]) => b - a)) {
    for (const request of line.values()) {
      if (!overall.hasRoom(options) || admitted.length === countMax) return admitted
      if (!usageOf(request.key).hasRoom(options.perKey)) continue
      for (const usage of [overall, usageOf(request.key)]) {
        usage.running++
        usage.recent++
      }
      admitted.push(request)
    }
  }
  return admitted
}

export function nextRateChangeMs({ starts }: QueueState, nowMs: number): number {
  let nextMs = Infinity
  for (const { untilMs } of starts)
    for (const endMs of untilMs) if (endMs > nowMs) nextMs = Math.min(nextMs, endMs)
  return nextMs
}
