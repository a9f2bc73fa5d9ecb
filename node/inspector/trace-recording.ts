// Records an actor's next messages, and every message that they cause on any node.
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from '../../runtime/faults/fault.ts'
import { nodeSpans } from '../commands/admin/tracing/spans.ts'
import { queryNodes } from '../commands/admin/statistics/node-query.ts'
import type { MessageSpan } from '../commands/admin/tracing/span-recorder.ts'
import type { Node } from '../node.ts'

/** Traces that one inspector recording starts. */
const recordedTracesMax = 10
/** Messages after which an inspector recording ends. */
const recordedSpansMax = 2_000
/** Duration of an inspector recording. */
const recordingMsMax = 30_000

const leaseMs = 10_000
const pollMs = 400
const quietMs = 3_000

/** Yields batches of spans. The first batch, which is empty, says that recording has begun. */
export async function* recordTraces(
  node: Node,
  actor: string,
  signal: AbortSignal,
): AsyncGenerator<MessageSpan[]> {
  const id = randomInt(2 ** 32)
  const collect = async (options: { count: number; leaseMs: number }): Promise<MessageSpan[]> =>
    (await queryNodes(node, nodeSpans, { id, actor, ...options })).flatMap(({ data }) => data ?? [])
  try {
    // Every thread must be following before the first trace starts.
    const answers = await queryNodes(node, nodeSpans, { id, actor, count: 0, leaseMs })
    const outdated = answers.find(({ isOutdated }) => isOutdated)
    if (outdated !== undefined)
      throw new Fault(
        'trace-refused',
        `Cannot record a trace: node "${outdated.node}" would reject traced messages`,
        { hint: 'Finish upgrading the cluster, or use the "trace" command.' },
      )
    const endMs = performance.now() + recordingMsMax
    const traces = new Set<string>()
    let room = recordedSpansMax
    let activeMs: number | undefined
    while (!signal.aborted && room > 0 && performance.now() < endMs) {
      const spans = (await collect({ count: recordedTracesMax, leaseMs })).slice(0, room)
      room -= spans.length
      for (const { traceId } of spans) traces.add(traceId)
      if (spans.length > 0 || activeMs === undefined) {
        activeMs = performance.now()
        yield spans
      } else if (traces.size >= recordedTracesMax && performance.now() - activeMs > quietMs) return
      await sleep(pollMs, undefined, { signal }).catch(() => undefined)
    }
  } finally {
    await collect({ count: 0, leaseMs: 0 })
  }
}
