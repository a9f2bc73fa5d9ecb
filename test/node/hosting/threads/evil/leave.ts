// Faulty worker: calls process.exit.
export async function runThread(): Promise<void> {
  process.exit(3)
}
