// Extracts the latency of asks to moving roots during the fault-free periods of a run.
import type { RunLine, RunLog } from './run-log.ts'
import type { Wait } from '../checkers/check-blackout.ts'

/** How long the effects of a fault may last. */
const aftermathMs = 12_000

export function moveWaitsOf(log: RunLog): Wait[] {
  const faults = new FaultTracker()
  /** By node: the moving root that its next ask targets. */
  const moving = new Map<string, string>()
  const open = new Map<string | number, { readonly root: string; readonly atMs: number }>()
  const waits: Wait[] = []
  for (const line of log) {
    if (faults.observe(line)) open.clear()
    if (line.type === 'moving') moving.set(line.node, line.root)
    if (line.type === 'asked') {
      const root = moving.get(line.node)
      moving.delete(line.node)
      if (root !== undefined && faults.isFaultFreeAt(line.atMs)) open.set(line.id, { root, atMs: line.atMs })
    }
    if (line.type === 'answered') {
      const asked = open.get(line.id)
      if (asked !== undefined) waits.push({ root: asked.root, ms: line.atMs - asked.atMs })
    }
  }
  return waits
}

class FaultTracker {
  readonly #faults = new Set<number>()
  #sinceMs = 0

  isFaultFreeAt(atMs: number): boolean {
    return this.#faults.size === 0 && atMs >= this.#sinceMs
  }

  /** Whether a fault begins or ends with this line. */
  observe(line: RunLine): boolean {
    if (line.type !== 'fault') return false
    if (line.phase === 'begin') this.#faults.add(line.number)
    else this.#faults.delete(line.number)
    this.#sinceMs = line.atMs + aftermathMs
    return true
  }
}
