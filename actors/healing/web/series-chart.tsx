// Draws a series with its forecast, and its anomaly score below unless that is 0 throughout, as in a new series.
import { Chart, Stack, formatBytes, formatDuration, formatNumber, formatPercent } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { SeriesData } from '../monitor/history.ts'

export function formatOf(series: string): (value: number) => string {
  if (series.includes('Bytes')) return formatBytes
  if (/Ms\b/.test(series)) return formatDuration
  return /^(actor .* )?(cpu|load|memory|disk)$/.test(series) ? formatPercent : formatNumber
}

export function SeriesChart({
  name,
  data,
  forecast = [],
}: {
  name: string
  data: SeriesData
  forecast?: readonly number[]
}): ReactNode {
  const lastMs = data.times.at(-1) ?? 0
  const stepMs = lastMs - (data.times.at(-2) ?? lastMs - 1_000)
  const times = [...data.times, ...forecast.map((_, step) => lastMs + (step + 1) * stepMs)]
  const future = forecast.map(() => null)
  const series = [{ label: name, values: [...data.values, ...future] }]
  if (forecast.length > 0)
    series.push({ label: 'Forecast', values: [...data.values.map(() => null), ...forecast] })
  return (
    <Stack>
      <Chart key={name} label={name} times={times} series={series} format={formatOf(name)} height={170} />
      {data.scores.some((score) => score > 0) && (
        <Chart
          label="Anomaly score"
          times={times}
          series={[{ label: 'Anomaly score', values: [...data.scores, ...future] }]}
          format={formatPercent}
          height={100}
        />
      )}
    </Stack>
  )
}
