// Lets concurrent callers share one database read.

/** Runs `read` one at a time. Each call is served by a run that starts after it, so it never gets a stale result. */
export function coalesce(read: () => Promise<void>): () => Promise<void> {
  let previous: Promise<unknown> = Promise.resolve()
  let next: Promise<void> | undefined
  return () => {
    if (next !== undefined) return next
    next = previous.then(() => {
      next = undefined
      return read()
    })
    previous = next.catch(() => undefined)
    return next
  }
}
