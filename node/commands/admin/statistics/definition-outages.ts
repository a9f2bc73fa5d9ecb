// Finds the definitions of a thread whose actors have work but complete none of it, even if no mailbox grows.
import { hasExpiredAsk } from '../../../hosting/entities/hung-handler.ts'
import type { Cell, Host } from '../../../../runtime/cell/cell.ts'
import type { DefinitionTraffic } from './statistics.ts'

/** Unfinished handlers that must have begun in different readings to show an outage that no caller notices. */
const arrivalsToShow = 5

interface Spell {
  readonly succeeded: number
  /** Since when it has had work without a success or other progress. */
  readonly sinceMs: number
  readonly running: number
  /** Readings in which `running` rose. */
  readonly arrivals: number
  readonly hasExpiredAsk: boolean
}

const threads = new WeakMap<Host, Map<string, Spell>>()

/** Returns the longest-running actor of each such definition, with the time since the definition's last progress. */
export function outagesOf(
  host: Host,
  cells: readonly Cell[],
  traffic: readonly Omit<DefinitionTraffic, 'thread'>[],
): Map<Cell, number> {
  const nowMs = host.clock.now()
  const [previous, spells] = [threads.get(host), new Map<string, Spell>()]
  threads.set(host, spells)
  const counts = new Map(traffic.map((row) => [row.definition, row]))
  const outages = new Map<Cell, number>()
  const busy = cells.filter((cell) => cell.isBusy && cell.current !== undefined)
  for (const [name, group] of Map.groupBy(busy, ({ definition }) => definition.name)) {
    const { succeeded = 0 } = counts.get(name) ?? {}
    const last = previous?.get(name)
    const hasProgressed = ({ progressMs = 0, busySinceMs }: Cell): boolean =>
      progressMs !== busySinceMs && progressMs > (last?.sinceMs ?? 0)
    const lasting = last?.succeeded === succeeded && !group.some(hasProgressed) ? last : undefined
    const spell: Spell = {
      succeeded,
      sinceMs: lasting?.sinceMs ?? nowMs,
      running: group.length,
      arrivals: lasting === undefined ? 0 : lasting.arrivals + Number(group.length > lasting.running),
      hasExpiredAsk: lasting !== undefined && (lasting.hasExpiredAsk || group.some(hasExpiredAsk)),
    }
    spells.set(name, spell)
    // Long jobs that have just begun to arrive look the same, so the definition must have worked before.
    if (!spell.hasExpiredAsk && (spell.arrivals < arrivalsToShow || succeeded === 0)) continue
    const longest = group.reduce((a, b) => ((b.busySinceMs ?? nowMs) < (a.busySinceMs ?? nowMs) ? b : a))
    outages.set(longest, nowMs - spell.sinceMs)
  }
  return outages
}
