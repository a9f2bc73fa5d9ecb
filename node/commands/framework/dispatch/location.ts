// Types that tag a result with its thread or node.

/** A thread's user-facing slot and its unique id. Both are 0 for the main thread. */
export interface ThreadLocation {
  readonly slot: number
  readonly id: number
  /** The node has no workers, so output omits the thread. */
  readonly isOnly?: true
}

export interface ThreadResult<D> extends ThreadLocation {
  readonly data: D
}

export interface NodeResult<D> {
  readonly node: string
  readonly data: D
}

export interface Located {
  /** The node's name; left out on a node without a cluster. */
  readonly node?: string
}

export interface Placed extends Located {
  /** The thread's slot, 0 for the main thread; left out on a node without threads. */
  readonly thread?: number
}

/** Tags a value with its thread. */
export function placedAt<T extends object>(value: T, { slot, isOnly }: ThreadLocation): T & Placed {
  return isOnly === true ? value : { ...value, thread: slot }
}

/** Tags an object with its node. Other values are returned unchanged. */
export function locatedAt<T>(value: T, node: string): T {
  const isRecord = typeof value === 'object' && value !== null && !Array.isArray(value)
  return isRecord ? { ...value, node } : value
}
