// Options of the mesh, and their validation.
import { Fault } from '../../runtime/fault.ts'

export interface MeshOptions {
  /** Whether connections may go through other nodes. False also stops this node from relaying. Default true. */
  readonly isRouting?: boolean | undefined
  /** Whether this node relays the connections of others. `local` nodes never do. Default true. */
  readonly isRelay?: boolean | undefined
  /** Compresses what this node sends on paths with at least this round-trip time; 0 means all. Default: none. */
  readonly compressAboveMs?: number | undefined
}

/** @throws {Fault} `argument-invalid` */
export function checkMeshOptions({
  isRouting = true,
  isRelay = true,
  compressAboveMs = 0,
}: MeshOptions): void {
  const problem =
    typeof isRouting !== 'boolean' || typeof isRelay !== 'boolean'
      ? 'isRouting and isRelay must be true or false'
      : Number.isFinite(compressAboveMs) && compressAboveMs >= 0
        ? undefined
        : 'compressAboveMs must be a number of milliseconds, 0 or more'
  if (problem === undefined) return
  throw new Fault('argument-invalid', `Cannot use the mesh options: ${problem}`, {
    hint: 'Correct the option, or leave it out.',
    details: { parameter: 'mesh' },
  })
}
