// Describes how an actor terminated, for watchers and supervisors. Exits are never thrown.
import type { Fault, FaultRecord } from '../faults/fault.ts'

/**
 * `stopped`: gracefully. `failed`: by an unrecovered error. `killed`: without hooks. `node-lost`: with its node or
 * thread. `never-existed`: unknown when the watch began. `superseded`: replaced at a newer home.
 */
export type ExitCause = 'stopped' | 'failed' | 'killed' | 'node-lost' | 'never-existed' | 'superseded'

export interface Exit {
  readonly cause: ExitCause
  /** Always set for `failed`; optional otherwise. */
  readonly fault?: FaultRecord
}

export const STOPPED: Exit = Object.freeze({ cause: 'stopped' })
export const KILLED: Exit = Object.freeze({ cause: 'killed' })
export const NODE_LOST: Exit = Object.freeze({ cause: 'node-lost' })
export const NEVER_EXISTED: Exit = Object.freeze({ cause: 'never-existed' })
export const SUPERSEDED: Exit = Object.freeze({ cause: 'superseded' })

export function failedExit(fault: Fault): Exit {
  return Object.freeze({ cause: 'failed', fault: fault.toJSON() })
}

/** `superseded` and `never-existed` count as normal, because no actor was lost. */
export function isAbnormal(exit: Exit): boolean {
  switch (exit.cause) {
    case 'failed':
    case 'killed':
    case 'node-lost':
      return true
    case 'stopped':
    case 'never-existed':
    case 'superseded':
      return false
  }
}
