// Faulty worker: fills off-heap buffers.
export async function runThread(): Promise<void> {
  const hoard: Uint8Array[] = []
  for (;;) hoard.push(new Uint8Array(4_000_000).fill(1))
}
