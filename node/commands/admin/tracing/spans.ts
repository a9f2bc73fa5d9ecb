// Starts, renews and drains the span recorders of a node's threads. A recorder that is not renewed removes itself.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { count, text } from '../../framework/parameters.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { inputOf } from '../../framework/input.ts'
import { SpanRecorder } from './span-recorder.ts'
import { threadTimeoutMs } from '../statistics/node-query.ts'
import { workChannel } from '../../../features/workflows/steps/step-report.ts'
import type { WorkSpan } from '../../../features/workflows/steps/step-report.ts'
import type { AnySignature } from '../../framework/signature.ts'
import type { MessageSpan, Sampling, SpanBatch } from './span-recorder.ts'
import type { NodeQuery } from '../statistics/node-query.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { Runtime } from '../../../../runtime/runtime.ts'

/** Trace recordings that may run at once; each adds an interceptor to every message. */
const recordingsMax = 8

export interface SpanRequest extends Sampling {
  /** How long the recorder stays installed; 0 removes it. */
  readonly leaseMs: number
}

interface Installed {
  readonly recorder: SpanRecorder
  readonly remove: () => void
  timer?: NodeJS.Timeout
}

const installed = new WeakMap<Runtime, Map<string, Installed>>()

export const spansProbe: Probe<SpanRequest, SpanBatch> = {
  name: 'thread-spans',
  run({ runtime }, request) {
    const entry = installed.get(runtime)?.get(request.prefix) ?? install(runtime, request)
    entry.recorder.sampling = request
    clearTimeout(entry.timer)
    if (request.leaseMs === 0) entry.remove()
    else entry.timer = setTimeout(entry.remove, request.leaseMs).unref()
    return entry.recorder.take()
  },
}

function install(runtime: Runtime, sampling: Sampling): Installed {
  const entries = installed.get(runtime) ?? new Map<string, Installed>()
  installed.set(runtime, entries)
  if (entries.size >= recordingsMax)
    throw new Fault('traces-full', `Cannot record a trace: ${recordingsMax} recordings are running`, {
      hint: 'Wait for one to end.',
    })
  const recorder = new SpanRecorder(runtime, sampling)
  const detach = runtime.intercept(recorder.intercept)
  // Bundled apps publish the spans of work that outlasts a message. Inspector recordings have a prefix.
  const add = (span: unknown): void => {
    if (sampling.prefix === '' && (span as MessageSpan).node === runtime.host.name)
      recorder.add(span as MessageSpan)
  }
  subscribe('troupe:span', add)
  const addWork = (span: unknown): void => recorder.addWork(span as WorkSpan)
  subscribe(workChannel, addWork)
  const entry = {
    recorder,
    remove(): void {
      detach()
      unsubscribe('troupe:span', add)
      unsubscribe(workChannel, addWork)
      entries.delete(sampling.prefix)
    },
  }
  entries.set(sampling.prefix, entry)
  return entry
}

const signature: AnySignature = {
  name: 'record',
  summary: 'Record the traces that start at an actor.',
  risk: 'medium',
  role: 'trace',
  examples: [],
  parameters: {
    id: count('recording id', { min: 0, max: 2 ** 32 - 1 }),
    actor: text('actor path'),
    count: count('traces to start', { min: 0, max: 100 }),
    leaseMs: count('lifetime', { min: 0, max: 60_000 }),
  },
}

/** An inspector recording. It has its own metadata key, so it does not affect OpenTelemetry's sampling. */
export const nodeSpans: NodeQuery<MessageSpan[]> = {
  name: 'node-spans',
  async run(node, given, signal) {
    const { id, leaseMs, ...only } = inputOf(signature, { ...(given as object) }) as {
      id: number
      leaseMs: number
      actor: string
      count: number
    }
    const input = { key: 'troupe-trace', prefix: id.toString(16).padStart(8, '0'), ratio: 1, only, leaseMs }
    const { parts } = await gather(node, spansProbe, { input, signal, ms: threadTimeoutMs })
    return parts.flatMap(({ data }) => data.spans)
  },
}
