// Purely CPU-bound work.

/** Jobs per actor. Each is one message and takes tens of microseconds. */
export const cpuJobs = 20_000

const rounds = 8_000

/** @returns a number that depends on all of the work, so that none of it can be left out */
export function cpuWork(seed: number): number {
  let value = seed | 1
  for (let i = 0; i < rounds; i++) {
    // After Marsaglia's xorshift.
    value ^= value << 13
    value ^= value >>> 17
    value ^= value << 5
  }
  return value
}
