// Writes a member's log lines, timestamped with the machine clock.
import { writeSync } from 'node:fs'
import { machineMs } from './machine-clock.ts'

/** Passes the node's incarnation label to its threads. */
export const incarnationVariable = 'TROUPE_CHAOS_LIFE'
/** Set on a node that runs version 2 of the volatile entity type. */
export const upgradedVariable = 'TROUPE_CHAOS_UPGRADED'

const neverNotified = new Int32Array(new SharedArrayBuffer(4))

/** A root's epoch on this node; known only on the main thread. */
let epochOf: (root: string) => number | undefined = () => undefined

export function setEpochSource(known: typeof epochOf): void {
  epochOf = known
}

export function logEvent(what: {
  readonly type: string
  readonly by?: string
  readonly [field: string]: unknown
}): void {
  const node = process.env[incarnationVariable]
  const epoch = what.by === undefined ? undefined : epochOf(what.by)
  writeLine(`${JSON.stringify({ atMs: machineMs(), node, epoch, ...what })}\n`)
}

/** Writes synchronously from any thread, so the line survives an immediate kill. */
function writeLine(line: string): void {
  const bytes = Buffer.from(line)
  for (let from = 0; from < bytes.byteLength;) {
    try {
      from += writeSync(1, bytes, from)
    } catch (error) {
      // Retry while the pipe is full, and leave the CPU to its reader meanwhile.
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
      Atomics.wait(neverNotified, 0, 0, 1)
    }
  }
}
