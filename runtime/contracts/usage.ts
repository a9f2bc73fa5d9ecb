// CPU and memory use of a node, as the platform reports it.

/** Cumulative event-loop times, and the fraction of memory in use (0 to 1). */
export interface NodeUsage {
  /** Idle time of the main event loop. */
  readonly idleMs: number
  readonly activeMs: number
  readonly memoryShare: number
}
