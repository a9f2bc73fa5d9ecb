// Records of external client operations and their outcomes.
import type { ClusterNode } from '../../../scenarios/testing/test-cluster.ts'

export interface AskRecord {
  readonly id: string
  readonly by: ClusterNode
  readonly atMs: number
  readonly timeoutMs: number
  readonly ends: { readonly how: string; readonly atMs: number; readonly isRefused: boolean }[]
}

export interface WatchRecord {
  readonly path: string
  readonly by: ClusterNode
  readonly causes: string[]
}

/** One move from request to response, which bounds how long the root was paused. */
export interface MoveRecord {
  readonly path: string
  readonly fromMs: number
  readonly toMs: number
}
