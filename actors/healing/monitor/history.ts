// The bounded history of a node's series, with an anomaly score for each sample.
import { AnomalyDetector, anomalyThreshold } from '../analyze/detector.ts'

/** Series that a node's monitor keeps. The one that was updated longest ago is dropped first. */
const monitoredSeriesMax = 1_000
/** Samples kept for each monitored series, and as many minima of 60 samples each. */
const seriesSamplesMax = 300
const samplesPerFloor = 60
const anomaliesKept = 100
/** How long uneven growth counts as the same leak. It is bounded, because a leak hides the growth of its heap. */
const unevenSamples = 60

export interface SeriesData {
  readonly times: number[]
  readonly values: number[]
  readonly scores: number[]
}

export interface Anomaly {
  readonly series: string
  readonly atMs: number
  readonly value: number
  readonly score: number
}

export interface Growth {
  readonly from: number
  readonly to: number
}

export class Series {
  readonly data: SeriesData = { times: [], values: [], scores: [] }
  readonly #floors: number[] = []
  readonly #detector = new AnomalyDetector()
  #count = 0
  /** The last steady growth, until the value falls below its end. */
  #lastGrowth: Growth | undefined
  #lastGrowthCount = 0

  add(atMs: number, value: number): number {
    const { times, values, scores } = this.data
    const score = this.#detector.score(value, atMs)
    if (value < (this.#lastGrowth?.to ?? 0)) this.#lastGrowth = undefined
    append(times, atMs)
    append(values, value)
    append(scores, score)
    if (++this.#count % samplesPerFloor === 0)
      append(this.#floors, Math.min(...values.slice(-samplesPerFloor)))
    return score
  }

  last(count: number): SeriesData {
    const { times, values, scores } = this.data
    return { times: times.slice(-count), values: values.slice(-count), scores: scores.slice(-count) }
  }

  /** Finds a window, from 12 samples to the whole history, over which the minimum rose steadily. */
  growth(amountMin: number): Growth | undefined {
    const latest = this.data.values.at(-1) ?? 0
    for (const values of [this.data.values, this.#floors]) {
      for (const length of [12, 60, 240].filter((one) => one <= values.length)) {
        const from = steadyRiseFrom(values.slice(-length), latest, amountMin)
        // A buffer that was this large before, and shrank, is not leaking.
        if (from === undefined || latest <= 1.05 * Math.max(...values.slice(0, -length))) continue
        this.#lastGrowth = { from, to: latest }
        this.#lastGrowthCount = this.#count
        return this.#lastGrowth
      }
    }
    return undefined
  }

  /** What `growth` found last, if the value still rises. After a change of rate, no window is steady for a while. */
  get continuedGrowth(): Growth | undefined {
    if (this.#count - this.#lastGrowthCount > unevenSamples) return undefined
    const [before = 0, latest = 0] = this.data.values.slice(-2)
    return this.#lastGrowth !== undefined && latest > before ? { ...this.#lastGrowth, to: latest } : undefined
  }
}

export class History {
  readonly anomalies: Anomaly[] = []
  readonly #series = new Map<string, Series>()
  #sampleTimes: [previous: number, current: number] = [0, 0]

  get names(): string[] {
    return [...this.#series.keys()]
  }

  get(name: string): Series | undefined {
    return this.#series.get(name)
  }

  /** A value that is not finite leaves a gap. */
  add(name: string, atMs: number, value: number): Series {
    const series = this.#series.get(name) ?? new Series()
    if (atMs !== this.#sampleTimes[1]) this.#sampleTimes = [this.#sampleTimes[1], atMs]
    if (!Number.isFinite(value) || !(this.#series.has(name) || this.#makeRoom())) return series
    this.#series.delete(name)
    this.#series.set(name, series)
    const score = series.add(atMs, value)
    if (score >= anomalyThreshold) append(this.anomalies, { series: name, atMs, value, score }, anomaliesKept)
    return series
  }

  /** A series that is still updated is never dropped: with too many, none would build up a history. */
  #makeRoom(): boolean {
    const [oldest] = this.#series
    if (oldest === undefined || this.#series.size < monitoredSeriesMax) return true
    const [name, { data }] = oldest
    return !this.#sampleTimes.includes(data.times.at(-1) ?? 0) && this.#series.delete(name)
  }
}

/** Minima ignore garbage and buffers that are emptied. A single step or a curve that levels off is not steady. */
function steadyRiseFrom(values: readonly number[], latest: number, amountMin: number): number | undefined {
  const quarter = values.length / 4
  const floor = (index: number): number => Math.min(...values.slice(index * quarter, (index + 1) * quarter))
  const [a, b, c, d] = [floor(0), floor(1), floor(2), floor(3)]
  const rise = d - a
  const isSteady = Math.min(b - a, c - b, d - c) > rise / 6 && latest > d
  return isSteady && rise >= Math.max(amountMin, a / 10) ? a : undefined
}

export function append<T>(list: T[], item: T, lengthMax: number = seriesSamplesMax): void {
  if (list.push(item) > lengthMax) list.shift()
}
