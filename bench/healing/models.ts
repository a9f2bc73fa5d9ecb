// Evaluates the anomaly detector and the forecaster on labelled series.
import { AnomalyDetector, Forecaster, anomalyThreshold } from 'troupe/healing'
import { averageWeights } from '../../actors/healing/analyze/forecaster.ts'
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
): Record<string, number> {
  const [alone, averaged] = [train(seen, false), train(seen, true)]
  const evaluate = (method: Forecaster['method'], trained: Forecaster): number => {
    const forecaster = new Forecaster()
    forecaster.import(trained.export())
    forecaster.trains.shared = false
    forecaster.method = method
    return mean(unseen.map((series) => errorOf(forecaster, series)))
  }
  return {
    'last value': evaluate('last', averaged),
    'same time yesterday': evaluate('yesterday', averaged),
    'shared model, not averaged': evaluate('shared', alone),
    'shared model': evaluate('shared', averaged),
    'with adapters, not averaged': evaluate('adapted', alone),
    'with adapters': evaluate('adapted', averaged),
    'best for each series': evaluate('best', averaged),
  }
}

/** Returns the first of three nodes, each of which has seen a third of the series. */
function train(seen: readonly LabelledSeries[], isAveraged: boolean): Forecaster {
  const nodes = [new Forecaster(), new Forecaster(), new Forecaster()] as const
  for (const node of nodes) node.trains.adapters = false
  for (let index = 0; index < 4_000; index++) {
    for (const [number, { name, values }] of seen.entries())
      nodes[number % nodes.length]?.observe(name, values[index % values.length] as number)
    if (!isAveraged || index % 60 !== 0) continue
    const weights = averageWeights(nodes.map((node) => node.export()))
    for (const node of nodes) node.import(weights)
  }
  return nodes[0]
}

function errorOf(forecaster: Forecaster, { name, times, values }: LabelledSeries): number {
  const errors = values.slice(0, -8).map((value, index) => {
    const forecast = forecaster.observe(name, value, times[index])
    return mean(forecast.map((expected, step) => Math.abs(expected - (values[index + step + 1] as number))))
  })
  const centre = mean(values)
  return mean(errors) / (Math.sqrt(mean(values.map((value) => (value - centre) ** 2))) || 1)
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
