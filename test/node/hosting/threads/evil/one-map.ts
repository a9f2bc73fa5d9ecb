// Faulty worker: grows one map, whose storage doubles in a single allocation.
export async function runThread(): Promise<void> {
  const hoard = new Map<number, number>()
  for (;;) hoard.set(hoard.size, hoard.size)
}
