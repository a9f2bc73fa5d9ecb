// Sums the busiest callers and actors of a node's threads.
import { ranked } from '../../../../runtime/cell/diagnostics/load-meter.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { threadTimeoutMs } from './node-query.ts'
import type { Load } from '../../../../runtime/cell/diagnostics/load-meter.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { NodeQuery } from './node-query.ts'

const rows = 100

export const loadProbe: Probe<null, Load> = {
  name: 'thread-load',
  run: ({ runtime }) => runtime.host.operations.load?.read() ?? { callers: [], actors: [] },
}

export const nodeLoad: NodeQuery<Load> = {
  name: 'node-load',
  async run(node, _input, signal) {
    const { parts } = await gather(node, loadProbe, { input: null, signal, ms: threadTimeoutMs })
    return sumLoads(parts.map(({ data }) => data))
  },
}

export function sumLoads(loads: readonly Load[]): Load {
  return {
    callers: ranked(loads.flatMap(({ callers }) => callers)).slice(0, rows),
    actors: ranked(loads.flatMap(({ actors }) => actors)).slice(0, rows),
  }
}
