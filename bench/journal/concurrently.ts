// Runs jobs with bounded concurrency.

/** Runs `job` once for each index below `count`. */
export async function runConcurrently(
  concurrency: number,
  count: number,
  job: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < count) await job(next++)
  }
  await Promise.all(Array.from({ length: concurrency }, worker))
}
