// Vector arithmetic for embeddings.
import { Fault } from 'troupe'

/** The cosine similarity, from -1 to 1, of two unit vectors from the same embedder. */
export function similarity(a: Float32Array, b: Float32Array): number {
  checkDimensions(a.length, b.length)
  let sum = 0
  for (let index = 0; index < a.length; index++) sum += (a[index] ?? 0) * (b[index] ?? 0)
  return sum
}

export function checkDimensions(expected: number, actual: number): void {
  if (expected === actual) return
  throw new Fault('embedding-invalid', `Cannot compare embeddings of ${expected} and ${actual} dimensions`, {
    hint: 'Use one model for all vectors, and give a changed model a new name.',
  })
}

export function unitVector(values: unknown): Float32Array {
  const isNumeric = Array.isArray(values) && values.every((value) => typeof value === 'number')
  const vector = new Float32Array(isNumeric ? values : [])
  const length = Math.sqrt(similarity(vector, vector))
  if (length > 0 && length < Infinity) return vector.map((value) => value / length)
  throw new Fault('embedding-invalid', 'The model returned no usable vector for a text', {
    hint: 'Configure an embedding model that returns one list of numbers per input.',
  })
}
