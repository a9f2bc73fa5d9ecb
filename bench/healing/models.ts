// Evaluates the anomaly detector and the forecaster on labelled series.
import { AnomalyDetector, Forecaster, anomalyThreshold } from 'troupe/healing'
import { standardScore } from './nab.ts'
import type { LabelledSeries } from './nab.ts'

export function detectorScore(corpus: readonly LabelledSeries[]): number {
  return standardScore(corpus, ({ times, values }) => {
    const detector = new AnomalyDetector()
    return values.map((value, index) => detector.score(value, times[index]) >= anomalyThreshold)
  })
}

/** Trains the shared model on `seen`, freezes it, and returns the mean absolute error on `unseen` in standard deviations. */
export function forecastErrors(
  seen: readonly LabelledSeries[],
  unseen: readonly LabelledSeries[],
): Record<'last value' | 'shared model' | 'with adapters', number> {
  const trained = new Forecaster()
  trained.trains.adapters = false
  for (let index = 0; index < 4_000; index++)
    for (const { name, values } of seen) trained.observe(name, values[index % values.length] as number)

  const evaluate = (isTrained: boolean, adapters: boolean): number => {
    const forecaster = new Forecaster()
    if (isTrained) forecaster.import(trained.export())
    Object.assign(forecaster.trains, { shared: false, adapters })
    return mean(unseen.map((series) => errorOf(forecaster, series)))
  }
  return {
    'last value': evaluate(false, false),
    'shared model': evaluate(true, false),
    'with adapters': evaluate(true, true),
  }
}

function errorOf(forecaster: Forecaster, { name, values }: LabelledSeries): number {
  const errors = values.slice(0, -8).map((value, index) => {
    const forecast = forecaster.observe(name, value)
    return mean(forecast.map((expected, step) => Math.abs(expected - (values[index + step + 1] as number))))
  })
  const centre = mean(values)
  return mean(errors) / (Math.sqrt(mean(values.map((value) => (value - centre) ** 2))) || 1)
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
