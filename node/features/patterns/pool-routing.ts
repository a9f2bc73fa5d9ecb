// Pure functions that select a pool worker.

/** Jump consistent hash (Lamping and Veach) over FNV-1a: growing to n workers reassigns only 1/n of the keys. */
export function hashSlot(key: string, size: number): number {
  let hash = 0x81_1c_9d_c5
  for (const character of key) hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 0x01_00_01_93)
  let seed = BigInt.asUintN(32, BigInt(hash))
  let slot = 0
  for (let next = 0; next < size;) {
    slot = next
    seed = BigInt.asUintN(64, seed * 2_862_933_555_777_941_757n + 1n)
    next = Math.floor(((slot + 1) * 2 ** 31) / (Number(seed >> 33n) + 1))
  }
  return slot
}

/** Ties go to the first slot from `start`, so that idle workers take turns. */
export function leastBusySlot(loads: readonly number[], start: number): number {
  const least = Math.min(...loads)
  const slot = loads.indexOf(least, start)
  return slot < 0 ? loads.indexOf(least) : slot
}
