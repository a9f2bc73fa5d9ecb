// Keeps the forecast's weights in the store, so that they survive a restart of every node.
import type { StoreClient } from '../knowledge/store-client.ts'
import type { Weights } from './forecaster.ts'

const recordName = 'weights'
const digits = 5

export async function saveWeights(store: StoreClient, weights: Weights): Promise<void> {
  const rounded = Array.from(
    weights,
    ([name, matrix]) => [name, Array.from(matrix, (weight) => Number(weight.toFixed(digits)))] as const,
  )
  await store.put('forecast', recordName, rounded)
}

export async function loadWeights(store: StoreClient): Promise<Weights> {
  const stored = (await store.records('forecast')).get(recordName) ?? []
  return new Map(stored.map(([name, matrix]) => [name, new Float64Array(matrix)]))
}
