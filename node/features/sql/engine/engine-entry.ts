// The process of a node's SQL engine. It ends itself if it loses its parent, or passes its time or its memory.
import { writeSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { openEngine } from './open-engine.ts'
import type { EngineProblem, EngineRequest } from './protocol.ts'

/** Node.js and DuckDB's code, besides the data. */
const bareMiB = 256
const memoryCheckMs = 50

const memoryMiB = Number(process.argv[2])

/** An ordinary exit would wait for the running statement. */
function end(problem: EngineProblem): void {
  try {
    writeSync(1, problem)
  } finally {
    process.kill(process.pid, 'SIGKILL')
  }
}

try {
  setPriority(constants.priority.PRIORITY_BELOW_NORMAL)
} catch {
  // The priority is lower already.
}
// A terminal sends these to the whole group, and the node still answers requests while it stops.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {})
process.on('disconnect', () => end('ended'))
// Some functions allocate past DuckDB's own limit.
setInterval(
  () => process.memoryUsage.rss() > (1.25 * memoryMiB + bareMiB) * 2 ** 20 && end('memory'),
  memoryCheckMs,
)
const opening = openEngine(memoryMiB, () => end('timeout'))
process.on('message', (request: EngineRequest) => {
  void opening.then((engine) => engine.respond(request)).then((response) => process.send?.(response))
})
if (!process.connected) end('ended')
