// Finds the intervals in which a root under load handled no messages.
import type { RunLog } from '../../testing/history/run-log.ts'

export interface Blackout {
  readonly root: string
  readonly fromMs: number
  readonly untilMs: number
}

/** Shorter gaps are explained by the message interval or a busy machine. */
const blackoutMsMin = 400

/** Times use the log's clock. */
export function blackoutsOf(log: RunLog): Blackout[] {
  const last = new Map<string, number>()
  const blackouts: Blackout[] = []
  for (const line of log) {
    if (line.type !== 'handled') continue
    const { by: root, atMs } = line
    const fromMs = last.get(root)
    if (fromMs !== undefined && atMs - fromMs >= blackoutMsMin)
      blackouts.push({ root, fromMs, untilMs: atMs })
    last.set(root, atMs)
  }
  return blackouts
}
