// Closing a port resets the connections that are not accepted yet, and the event loop accepts only one in each turn.
import { setImmediate as nextLoopTurn } from 'node:timers/promises'
import type { Server } from 'node:net'

const quietTurnMs = 1
const patienceMs = 1_000

/** Resolves after a short turn without a new connection, or after a second. */
export async function backlogEmptied(server: Server): Promise<void> {
  const untilMs = performance.now() + patienceMs
  let accepted = 0
  const count = (): number => accepted++
  server.on('connection', count)
  await nextLoopTurn()
  for (let sinceMs = performance.now(); sinceMs < untilMs; sinceMs = performance.now()) {
    const before = accepted
    await nextLoopTurn()
    if (accepted === before && performance.now() - sinceMs < quietTurnMs) break
  }
  server.off('connection', count)
}
