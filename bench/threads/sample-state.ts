// Generates account-like state of a given size for the migration workloads.

export interface Entry {
  readonly id: number
  readonly from: string
  readonly cents: number
  readonly note: string
}

/** Returns entries whose JSON is just over `bytes` long. */
export function sampleState(bytes: number): Entry[] {
  const entries: Entry[] = []
  for (let left = bytes; left > 0; left -= JSON.stringify(entries.at(-1)).length + 1) {
    const id = 100_000 + entries.length
    entries.push({ id, from: 'bank/ada', cents: 1_999, note: 'rent for november' })
  }
  return entries
}
