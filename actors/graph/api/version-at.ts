// Reads the option --at, which is a version or a time.
import { Fault } from 'troupe'
import type { Graph } from '../store/graph.ts'

/** For a time, the last version before the first change of the node that was made after it. */
export function versionAt(graph: Graph, id: string, at: string | number): number {
  if (/^\d+$/.test(String(at))) return Number(at)
  const timeMs = parseTime(String(at))
  const history = graph.history(id, { limit: -1 })
  const revision = history[history.findLastIndex(({ atMs }) => atMs > timeMs) + 1]
  if (revision !== undefined) return revision.version
  throw new Fault('graph-node-unknown', `The node "${id}" did not exist at ${at}`, {
    hint: 'Run "graph history" to see when it was changed.',
  })
}

/** A date alone means the end of that day in UTC. */
function parseTime(text: string): number {
  const [, date, time = '23:59:59.999Z'] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d[\d:.]*(?:Z|[+-]\d\d:\d\d)))?$/.exec(text) ?? []
  const timeMs = Date.parse(`${date}T${time}`)
  // The parser would read 30 February as a day in March.
  if (date !== undefined && !Number.isNaN(timeMs) && new Date(date).toISOString().startsWith(date))
    return timeMs
  throw new Fault('argument-invalid', `"${text}" is neither a version nor a date`, {
    hint: 'Give a version such as 12, a date such as 2026-03-01, or a time with its zone, such as 2026-03-01T14:30Z.',
  })
}
