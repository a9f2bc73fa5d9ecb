// Options of the mesh, and their validation.
import { Fault } from '../../runtime/faults/fault.ts'
import { meshRelayBytesPerSecondMin } from './tunnels/relay-throttle.ts'

export interface MeshOptions {
  /** Whether connections may go through other nodes. False also stops this node from relaying. Default true. */
  readonly isRouting?: boolean | undefined
  /** Whether this node relays the connections of others. `local` nodes never do. Default true. */
  readonly isRelay?: boolean | undefined
  /**
   * Bytes a second that this node relays from each trusted neighbour, and for all untrusted neighbours together.
   * A proxy also applies it to each node's circuits. Faster senders are slowed down. At least 1 MiB; default 64 MiB.
   */
  readonly relayBytesPerSecond?: number | undefined
  /** Compresses what this node sends on paths with at least this round-trip time; 0 means all. Default: none. */
  readonly compressAboveMs?: number | undefined
}

/** @throws {Fault} `argument-invalid` */
export function checkMeshOptions(options: MeshOptions): void {
  const problem = problemOf(options)
  if (problem === undefined) return
  throw new Fault('argument-invalid', `Cannot use the mesh options: ${problem}`, {
    hint: 'Correct the option, or leave it out.',
    details: { parameter: 'mesh' },
  })
}

function problemOf({
  isRouting = true,
  isRelay = true,
  relayBytesPerSecond = meshRelayBytesPerSecondMin,
  compressAboveMs = 0,
}: MeshOptions): string | undefined {
  if (typeof isRouting !== 'boolean' || typeof isRelay !== 'boolean')
    return 'isRouting and isRelay must be true or false'
  if (!Number.isFinite(relayBytesPerSecond) || relayBytesPerSecond < meshRelayBytesPerSecondMin)
    return `relayBytesPerSecond must be a finite number, ${meshRelayBytesPerSecondMin} or more`
  if (!Number.isFinite(compressAboveMs) || compressAboveMs < 0)
    return 'compressAboveMs must be a number of milliseconds, 0 or more'
  return undefined
}
