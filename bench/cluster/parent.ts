// IPC from a benchmark subprocess to its parent.

/** Waits for the parent's first message, and makes this process exit with its parent. */
export async function inputOf<T>(): Promise<T> {
  process.once('disconnect', () => process.exit())
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))
  // The parent sends the input type that each entry expects.
  const input = new Promise<T>((resolve) => process.once('message', (message) => resolve(message as T)))
  tell('listening')
  return await input
}

export function tell(message: unknown): void {
  process.send?.(message)
}
