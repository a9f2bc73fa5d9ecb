// The JSON lines that a member process writes to stdout.
import type { RunLine, LineHeader } from '../../testing/history/run-log.ts'

/** Periodic status; not part of the run log. */
export interface Status extends LineHeader {
  readonly type: 'status'
  readonly mayAct: boolean
  readonly leader?: string
  readonly up: readonly string[]
  readonly homes: readonly (readonly [top: string, node: string | undefined])[]
  readonly ways: readonly (readonly [peer: string, way?: string, address?: string])[]
}

/** The node has joined with this peer id. */
export interface Up extends LineHeader {
  readonly type: 'up'
  readonly peer: string
}

/** The response to a request. */
export interface Answer extends LineHeader {
  readonly type: 'answer'
  readonly number: number
  readonly value?: unknown
  readonly failure?: string
}

export type MemberLine = RunLine | Status | Up | Answer
