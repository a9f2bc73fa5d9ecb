// Estimates the memory that an actor's state holds, by sampling large collections. It calls no getters.
import { isRef } from './ref.ts'

/** Values visited for one estimate of an actor's state. */
const stateValuesMax = 4_096
const samplesPerCollection = 32
/** The fields of a record differ in size, so a sample would miss the one that holds a document. */
const fieldsReadWhole = 128
const deepestLevel = 12
const slotBytes = 8
const headerBytes = 24

/** Cannot see into closures, private fields or native memory. A shared string counts at each use. */
export function estimateBytes(state: unknown): number {
  const seen = new Set<object>()

  function sizeOf(value: unknown, budget: number, depth: number): number {
    if (typeof value === 'string') return headerBytes + value.length
    if (typeof value !== 'object' || value === null || seen.has(value) || isRef(value)) return 0
    seen.add(value)
    if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return headerBytes + value.byteLength
    if (budget < 1 || depth > deepestLevel) return headerBytes
    const { count, samples } = sample(value)
    const share = budget / Math.max(1, samples.filter((item) => typeof item === 'object').length) - 1
    let sum = 0
    for (const item of samples) sum += slotBytes + sizeOf(item, share, depth + 1)
    return headerBytes + (count * sum) / Math.max(1, samples.length)
  }

  try {
    return Math.round(sizeOf(state, stateValuesMax, 0))
  } catch {
    // A proxy or a subclass of a collection can throw.
    return 0
  }
}

function sample(value: object): { count: number; samples: unknown[] } {
  if (value instanceof Map)
    return { count: 2 * value.size, samples: value.entries().take(samplesPerCollection).toArray().flat() }
  if (value instanceof Set)
    return { count: value.size, samples: value.values().take(samplesPerCollection).toArray() }
  const keys = Array.isArray(value) ? undefined : Object.keys(value)
  const count = (keys ?? (value as unknown[])).length
  const length =
    keys !== undefined && count <= fieldsReadWhole ? count : Math.min(count, samplesPerCollection)
  const samples = Array.from({ length }, (_, step): unknown => {
    const index = Math.floor((step * count) / length)
    return Object.getOwnPropertyDescriptor(value, keys?.[index] ?? index)?.value
  })
  return { count, samples }
}
