// Forecasts load with a linear model W that all series share, plus a low-rank adapter B·A for each series.
// Each series gets the forecast of whichever method has lately been closest, including two naive ones.
import { PreviousDay } from './previous-day.ts'

/** Series for which a node keeps a forecast adapter. */
const forecastSeriesMax = 128
/** Samples that are forecast. */
export const horizon = 8
const lags = 48
const inputs = lags + 4
const rank = 2
const sharedRate = 0.001
const adapterRate = 0.01
const newErrorWeight = 0.02

/** A tie goes to the earlier one. */
const methods = ['adapted', 'shared', 'last', 'yesterday'] as const
type Method = (typeof methods)[number]

/** Row-major weights by name: `shared`, and `A SERIES` and `B SERIES` for each adapter. */
export type Weights = ReadonlyMap<string, Float64Array>

/** A window of values, centred and scaled so that one model fits series of any magnitude. */
interface Example {
  readonly features: Float64Array
  readonly centre: number
  readonly scale: number
}

interface Prediction {
  readonly example: Example
  readonly forecasts: Readonly<Record<Method, number[]>>
}

interface SeriesModel {
  readonly a: Float64Array
  readonly b: Float64Array
  readonly values: number[]
  /** Examples whose future is not complete yet. */
  readonly pending: Prediction[]
  /** The moving average of each method's absolute error. */
  readonly errors: Record<Method, number>
  readonly day: PreviousDay
  lastMs?: number
  forecast: number[]
}

export class Forecaster {
  /** Which weights learn. */
  readonly trains = { shared: true, adapters: true }
  /** Set it to use one method for every series. */
  method: 'best' | 'adapted' | 'shared' | 'last' | 'yesterday' = 'best'
  /** For the adapters of series that have not been observed yet. */
  #imported: Weights = new Map()
  readonly #shared = new Float64Array(horizon * inputs)
  readonly #series = new Map<string, SeriesModel>()

  constructor() {
    // An untrained model repeats the last value.
    for (let step = 0; step < horizon; step++) this.#shared[step * inputs + lags - 1] = 1
  }

  /** Learns from a sample and returns the next `horizon` values. A value that is not finite is skipped. */
  observe(name: string, value: number, atMs?: number): readonly number[] {
    const model = this.#modelOf(name, value)
    if (model === undefined) return this.latest(name)
    model.values.push(value)
    model.values.shift()
    const example = exampleOf(model.values)
    if (model.pending.length === horizon) {
      const oldest = model.pending.shift() as Prediction
      recordErrors(model, oldest)
      this.#train(model, oldest.example)
    }
    const { shared, outputs } = this.#forward(model, example)
    const unscaled = (output: number): number => example.centre + output * example.scale
    const last = outputs.map(() => value)
    const yesterday = atMs === undefined ? last : followDay(model, value, atMs)
    const forecasts = { adapted: outputs.map(unscaled), shared: shared.map(unscaled), last, yesterday }
    model.pending.push({ example, forecasts })
    const best = methods.reduce((one, other) => (model.errors[other] < model.errors[one] ? other : one))
    model.forecast = forecasts[this.method === 'best' ? best : this.method]
    return model.forecast
  }

  latest(name: string): number[] {
    return this.#series.get(name)?.forecast.slice() ?? []
  }

  export(): Weights {
    return structuredClone(this.#weights())
  }

  /** Replaces the weights. An adapter takes effect once its series is observed. */
  import(weights: Weights): void {
    this.#imported = weights
    for (const [name, own] of this.#weights()) this.#adopt(name, own)
  }

  #adopt(name: string, own: Float64Array): void {
    const given = this.#imported.get(name)
    if (given?.length === own.length && given.every(Number.isFinite)) own.set(given)
  }

  #weights(): Weights {
    const weights = new Map<string, Float64Array>([['shared', this.#shared]])
    for (const [name, { a, b }] of this.#series) weights.set(`A ${name}`, a).set(`B ${name}`, b)
    return weights
  }

  #modelOf(name: string, value: number): SeriesModel | undefined {
    if (!Number.isFinite(value)) return undefined
    const model = this.#series.get(name) ?? newModel(value)
    if (!this.#series.delete(name)) {
      this.#adopt(`A ${name}`, model.a)
      this.#adopt(`B ${name}`, model.b)
    }
    this.#series.set(name, model)
    if (this.#series.size > forecastSeriesMax) this.#series.delete(this.#series.keys().next().value as string)
    return model
  }

  #forward({ a, b }: SeriesModel, { features }: Example): Record<'hidden' | 'shared' | 'outputs', number[]> {
    const hidden = multiply(a, features)
    const adapted = multiply(b, hidden)
    const shared = multiply(this.#shared, features)
    return { hidden, shared, outputs: shared.map((output, step) => output + (adapted[step] as number)) }
  }

  /** One step of gradient descent on the absolute error, smoothed near zero. */
  #train(model: SeriesModel, example: Example): void {
    const { features, centre, scale } = example
    if (scale === 0) return
    const { hidden, outputs } = this.#forward(model, example)
    const errors = model.values
      .slice(-horizon)
      .map((actual, step) => Math.tanh(10 * ((actual - centre) / scale - (outputs[step] as number))))
    if (this.trains.shared) addOuterProduct(this.#shared, errors, features, sharedRate)
    if (!this.trains.adapters) return
    const hiddenErrors = hidden.map((_, column) =>
      errors.reduce((sum, error, step) => sum + error * (model.b[step * rank + column] as number), 0),
    )
    addOuterProduct(model.b, errors, hidden, adapterRate)
    addOuterProduct(model.a, hiddenErrors, features, adapterRate)
  }
}

/** Federated averaging: each matrix becomes the mean over the nodes that have it. */
export function averageWeights(nodes: readonly Weights[]): Weights {
  const means = new Map<string, Float64Array>()
  for (const [name, copies] of Map.groupBy(
    nodes.flatMap((weights) => Array.from(weights)),
    ([key]) => key,
  )) {
    const mean = new Float64Array(copies[0]?.[1].length ?? 0)
    means.set(
      name,
      mean.map(
        (_, index) => copies.reduce((sum, [, copy]) => sum + (copy[index] ?? Number.NaN), 0) / copies.length,
      ),
    )
  }
  return means
}

/** A starts at zero, so the adapter changes nothing. B starts the same on every node, so factors can be averaged. */
function newModel(value: number): SeriesModel {
  const b = new Float64Array(horizon * rank)
  for (let step = 0; step < horizon; step++) b.set([0.35, 0.5 - step / (horizon - 1)], step * rank)
  return {
    a: new Float64Array(rank * inputs),
    b,
    values: Array.from({ length: lags }, () => value),
    pending: [],
    errors: { adapted: 0, shared: 0, last: 0, yesterday: 0 },
    day: new PreviousDay(),
    forecast: [],
  }
}

function recordErrors({ values, errors }: SeriesModel, { forecasts }: Prediction): void {
  const actual = values.slice(-horizon)
  for (const method of methods) {
    const error = forecasts[method].reduce(
      (sum, value, step) => sum + Math.abs(value - (actual[step] as number)),
      0,
    )
    errors[method] += newErrorWeight * (error - errors[method])
  }
}

/** Adds a sample, and returns what followed at this time yesterday. On the first day, it repeats the sample. */
function followDay(model: SeriesModel, value: number, atMs: number): number[] {
  const stepMs = atMs - (model.lastMs ?? atMs)
  model.lastMs = atMs
  model.day.add(atMs, value)
  return Array.from({ length: horizon }, (_, step) => model.day.before(atMs + (step + 1) * stepMs) ?? value)
}

function exampleOf(values: readonly number[]): Example {
  const centre = median(values)
  const scale = Math.sqrt(values.reduce((sum, value) => sum + (value - centre) ** 2, 0) / lags)
  const features = new Float64Array(inputs)
  const levels = [3, 7, 15].map((count) => median(values.slice(-count)))
  if (scale > 0) features.set([...values, ...levels].map((value) => (value - centre) / scale))
  features[inputs - 1] = 1
  return { features, centre, scale }
}

function median(values: readonly number[]): number {
  return new Float64Array(values).toSorted()[values.length >> 1] as number
}

function multiply(matrix: Float64Array, vector: ArrayLike<number>): number[] {
  const result: number[] = []
  for (let start = 0; start < matrix.length; start += vector.length) {
    let sum = 0
    for (let column = 0; column < vector.length; column++)
      sum += (matrix[start + column] as number) * (vector[column] as number)
    result.push(sum)
  }
  return result
}

/** The step is normalized by the input's length, so that an outlier cannot destabilize the weights. */
function addOuterProduct(
  matrix: Float64Array,
  errors: readonly number[],
  input: number[] | Float64Array,
  rate: number,
): void {
  const step = rate / (1 + Math.hypot(...input))
  let index = 0
  for (const error of errors) {
    for (let column = 0; column < input.length; column++, index++)
      matrix[index] = (matrix[index] as number) + step * error * (input[column] as number)
  }
}
