// Runs a trace in every thread of every node, also in those that start later, and merges their steps.
// No actor has to be followed, because wherever it goes the trace is there already.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { traceMsMax } from '../../../../runtime/cell/diagnostics/trace.ts'
import { servingThreads } from '../../framework/dispatch/gather.ts'
import { interleaved } from '../../framework/dispatch/interleave.ts'
import { locatedAt, placedAt } from '../../framework/dispatch/location.ts'
import { openSource } from '../../framework/dispatch/open-sources.ts'
import { clockText } from '../../framework/timestamps.ts'
import { notice } from './step.ts'
import { threadTrace } from './thread-trace.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { ThreadLocation } from '../../framework/dispatch/location.ts'
import type { SourceBatch } from '../../framework/dispatch/source.ts'
import type { Step, TraceRequest } from './step.ts'

/** A thread of this node, or another node. */
interface Place {
  readonly location: ThreadLocation
  readonly label: string
  open(request: TraceRequest): AsyncIterable<SourceBatch<Step>>
  mark(step: Step): Step
}

/** Starts at once. The caller must iterate the result, and abort `signal` when it stops. */
export function clusterSteps(
  node: CommandNode,
  request: TraceRequest,
  signal: AbortSignal,
): AsyncIterable<Step> {
  const { cluster } = node
  if (cluster === undefined) return nodeSteps(node, request, signal)
  const command = {
    name: threadTrace.name,
    run: (_: unknown, input: TraceRequest) => nodeSteps(node, input, signal),
  }
  const placeOf = (id: number, name: string): Place => ({
    location: { slot: 0, id },
    label: `node ${name}`,
    open: (input) => openSource({ node, command, input, signal }, { slot: 0, id }),
    mark: (step) => locatedAt(step, name),
  })
  return merged(node, request, signal, () => [
    placeOf(0, node.name),
    ...[...cluster.facts.members()]
      .filter(({ number }) => number !== cluster.member)
      .map(({ number, name }) => placeOf(-number, name)),
  ])
}

/** The same for this node alone. */
export function nodeSteps(
  node: CommandNode,
  request: TraceRequest,
  signal: AbortSignal,
): AsyncIterable<Step> {
  const { coordinator, definitions } = node
  const confidential = [...definitions.apps.values()]
    .filter(({ spec }) => spec.isConfidential === true)
    .flatMap((app) => app.definitions.map(({ name }) => name))
  if (coordinator === undefined) return threadTrace.run(node, { ...request, confidential }, { signal })
  return merged(node, request, signal, () =>
    servingThreads(coordinator).map((location) => ({
      location,
      label: `thread ${location.slot}`,
      open: (input) =>
        openSource({ node, command: threadTrace, input: { ...input, confidential }, signal }, location),
      mark: (step) => placedAt(step, location),
    })),
  )
}

function compare(a: Step, b: Step): number {
  return a.at < b.at ? -1 : Number(a.at > b.at)
}

function merged(
  node: CommandNode,
  request: TraceRequest,
  signal: AbortSignal,
  places: () => Place[],
): AsyncIterable<Step> {
  const { clock } = node.runtime.host
  const untilMs = clock.now() + request.forMs
  const opened = new Set<number>()
  const fresh = () => {
    const isLate = opened.size > 0
    const forMs = isLate ? Math.floor(untilMs - clock.now()) : request.forMs
    if (isLate && (forMs < 1 || signal.aborted)) return []
    return places().flatMap((place) => {
      if (opened.has(place.location.id)) return []
      opened.add(place.location.id)
      const batches = place.open({ ...request, forMs, isLate: isLate || request.isLate })
      return { slot: place.location.slot, id: place.location.id, batches: withGaps(node, place, batches) }
    })
  }
  return interleaved({ clock, fresh }, { recordsOf: ({ records }) => records, compare, count: Infinity })
}

/** Turns dropped steps, and the loss or refusal of a thread or node, into a notice. */
async function* withGaps(
  node: CommandNode,
  place: Place,
  batches: AsyncIterable<SourceBatch<Step>>,
): AsyncGenerator<SourceBatch<Step>> {
  const missed = (why: string): Step => notice(clockText(node, node.runtime.host.clock.now()), 'missed', why)
  const batchOf = (steps: readonly Step[]) => ({
    ...place.location,
    dropped: 0,
    records: steps.map((step) => place.mark(step)),
  })
  try {
    for await (const { records, dropped } of batches) {
      const gap = dropped === 0 ? [] : [missed(`${dropped} steps of ${place.label} were not read in time`)]
      yield batchOf([...gap, ...records.filter(isStep)])
    }
  } catch (error) {
    if (!Fault.is(error) || place.location.id === 0) throw error
    yield batchOf([missed(`${place.label} ${gapCauses[error.code] ?? `is not traced: ${error.message}`}`)])
  }
}

const gapCauses: Readonly<Record<string, string>> = {
  'node-lost': 'was lost, with its last steps',
  'thread-lost': 'was lost, with its last steps',
  'command-unknown': 'runs an earlier release; run "trace" on that node for its actors',
}

/** An untrusted node can send anything. */
function isStep(record: unknown): boolean {
  const {
    at,
    kind,
    from,
    path,
    message,
    outcome,
    changes = [],
    tookMs = 0,
  } = Object(record) as Record<string, unknown>
  return (
    [at, kind, from, path, message, outcome].every((field) => typeof field === 'string') &&
    typeof tookMs === 'number' &&
    Array.isArray(changes) &&
    changes.every(isChange)
  )
}

function isChange(change: unknown): boolean {
  return typeof (Object(change) as { path?: unknown }).path === 'string'
}

/** Reads the request of another trusted node. */
export function traceRequestOf(input: unknown): TraceRequest {
  const { pattern, message, payloads, state, rate, forMs, isLate } = Object(input) as Record<string, unknown>
  return {
    pattern: String(pattern),
    message: typeof message === 'string' ? message : undefined,
    payloads: payloads === true,
    state: state === true,
    rate: Number(rate),
    forMs: Math.min(Number(forMs), traceMsMax),
    isLate: isLate === true,
  }
}
