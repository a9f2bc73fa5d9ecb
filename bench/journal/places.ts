// Runs jobs with bounded concurrency.

/** Runs `job` once for each index below `count`. */
export async function inPlaces(
  places: number,
  count: number,
  job: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const place = async (): Promise<void> => {
    while (next < count) await job(next++)
  }
  await Promise.all(Array.from({ length: places }, place))
}
