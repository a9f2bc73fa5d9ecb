// Takes a short CPU or allocation profile of a node's threads, and sums it by function.
import { pause } from '../../../../runtime/time/pause.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import type { Runtime } from 'node:inspector'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

const profileMs = 500
const functionsKept = 10

export interface ThreadProfile {
  /** `cpu` shares the busy time out; `heap` shares out the heap memory that was allocated and not yet collected. */
  readonly kind: 'cpu' | 'heap'
  /** The largest first. */
  readonly functions: readonly { readonly name: string; readonly location: string; readonly share: number }[]
}

interface Weight {
  readonly name: string
  readonly location: string
  readonly weight: number
}

export const profileProbe: Probe<ThreadProfile['kind'], Promise<Weight[]>> = {
  name: 'thread-profile',
  async run({ runtime }, kind) {
    const session = new (process.getBuiltinModule('node:inspector/promises').Session)()
    session.connect()
    try {
      await session.post(kind === 'cpu' ? 'Profiler.enable' : 'HeapProfiler.enable')
      await session.post(kind === 'cpu' ? 'Profiler.start' : 'HeapProfiler.startSampling')
      await pause(runtime.host.clock, profileMs)
      if (kind === 'cpu') {
        const { nodes } = (await session.post('Profiler.stop')).profile
        return nodes.flatMap(({ callFrame, hitCount = 0 }) => weightOf(callFrame, hitCount))
      }
      const nodes = [(await session.post('HeapProfiler.stopSampling')).profile.head]
      for (const { children } of nodes)
        nodes.push(...children.filter(({ callFrame }) => !isProfiler(callFrame)))
      return nodes.flatMap(({ callFrame, selfSize }) => weightOf(callFrame, selfSize))
    } finally {
      session.disconnect()
    }
  },
}

export async function nodeProfile(
  node: CommandNode,
  kind: ThreadProfile['kind'],
  signal: AbortSignal,
): Promise<ThreadProfile> {
  const { parts } = await gather<ThreadProfile['kind'], Weight[]>(node, profileProbe, {
    input: kind,
    signal,
    ms: 8 * profileMs,
  })
  const weights = parts.flatMap(({ data }) => data)
  const total = sumOf(weights)
  const functions = Array.from(
    Map.groupBy(weights, ({ name, location }) => `${name} ${location}`).values(),
    (same) => {
      const [{ name, location }] = same as [Weight]
      return { name, location, share: sumOf(same) / total }
    },
  )
  return { kind, functions: functions.toSorted((a, b) => b.share - a.share).slice(0, functionsKept) }
}

/** Building the profile allocates memory while the sampling still runs. */
function isProfiler({ url }: Runtime.CallFrame): boolean {
  return url.startsWith('node:inspector')
}

function weightOf({ functionName, url, lineNumber }: Runtime.CallFrame, weight: number): Weight[] {
  if (weight === 0 || functionName === '(idle)') return []
  return [
    {
      name: functionName || '(anonymous)',
      location: url === '' ? '' : `${url.slice(-200)}:${lineNumber + 1}`,
      weight,
    },
  ]
}

function sumOf(weights: readonly Weight[]): number {
  return weights.reduce((sum, { weight }) => sum + weight, 0)
}
