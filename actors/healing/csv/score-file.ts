// Scores the points of a CSV file in time order and formats them in file order.
import { createReadStream } from 'node:fs'
import { AnomalyDetector } from '../analyze/detector.ts'
import { errorText } from '../../shared/values.ts'
import { writeCsv } from '../../shared/text/write-csv.ts'
import { readSeries, seriesInvalid } from './series-file.ts'
import { readBounded } from '../../shared/read-bounded.ts'
import type { CliContext } from 'troupe'
import type { Point, SeriesOptions } from './series-file.ts'

/** The size of a file for `anomaly score`. A larger one is refused. */
const seriesFileBytesMax = 67_108_864

export interface ScoredRow {
  readonly timestamp: string
  readonly value: number | null
  readonly anomaly_score: number
}

export function scorePoints(points: readonly Point[]): ScoredRow[] {
  const detector = new AnomalyDetector()
  const ordered = points.filter(isComplete).toSorted((a, b) => a.atMs - b.atMs)
  const scores = new Map(ordered.map((point) => [point, detector.score(point.value, point.atMs)]))
  return points.map((point) => ({
    timestamp: point.timestamp,
    value: Number.isFinite(point.value) ? point.value : null,
    anomaly_score: Number((scores.get(point) ?? 0).toFixed(6)),
  }))
}

/** Prints CSV, or returns the rows for `--json`. */
export async function scoreFile(
  file: string,
  options: SeriesOptions,
  { stdin, stdout, stderr, isJson }: CliContext,
): Promise<ScoredRow[] | undefined> {
  const source = file === '-' ? stdin : createReadStream(file)
  const bytes = await readBounded(
    source,
    seriesFileBytesMax,
    () => new Error('it is larger than 64 MiB'),
  ).catch((error: unknown) => {
    throw seriesInvalid(errorText(error))
  })
  const points = readSeries(bytes, options, (note) => void stderr.write(`${note}\n`))
  const gaps = points.filter((point) => !isComplete(point))
  if (gaps.length > 0)
    stderr.write(
      `Rows without a timestamp or a number score 0: ${gaps.length}, first in line ${gaps[0]?.line}\n`,
    )
  const rows = scorePoints(points)
  if (isJson) return rows
  const cells = rows.map((row) => [row.timestamp, row.value, row.anomaly_score])
  const text = writeCsv([['timestamp', 'value', 'anomaly_score'], ...cells])
  await new Promise((resolve) => stdout.write(text, resolve))
  return undefined
}

function isComplete({ atMs, value }: Point): boolean {
  return Number.isFinite(atMs) && Number.isFinite(value)
}
