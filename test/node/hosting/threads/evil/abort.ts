// Faulty worker: calls process.abort.
export async function runThread(): Promise<void> {
  process.abort()
}
