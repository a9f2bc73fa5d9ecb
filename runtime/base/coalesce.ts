// Lets concurrent callers share one read.

/**
 * Runs `read` one at a time. Each call is served by a run that starts after it, so it never gets a stale result.
 * @param gather awaited before each run, to let more callers share it
 */
export function coalesce(read: () => Promise<void>, gather?: () => Promise<void>): () => Promise<void> {
  let previous: Promise<unknown> = Promise.resolve()
  let next: Promise<void> | undefined
  return () => {
    if (next !== undefined) return next
    next = (gather === undefined ? previous : previous.then(gather)).then(() => {
      next = undefined
      return read()
    })
    previous = next.catch(() => undefined)
    return next
  }
}
