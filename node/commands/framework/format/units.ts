// Formats counts, sizes and durations.

/** `1 record`, `2 records`. */
export function countText(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

const units = ['KiB', 'MiB', 'GiB'] as const

/** `120 bytes`, `1.5 KiB`, `32 MiB`. */
export function sizeText(bytes: number): string {
  if (bytes < 1_024) return `${bytes} byte${bytes === 1 ? '' : 's'}`
  let size = bytes / 1_024
  let unit = 0
  while (size >= 1_024 && unit < units.length - 1) {
    size /= 1_024
    unit++
  }
  return `${size < 10 ? size.toFixed(1) : Math.round(size)} ${units[unit] ?? ''}`
}

/** `0.4ms`, `320ms`, `1.2s`, `3m 20s`, `2h 5m`, `4d 3h`. */
export function timeText(ms: number): string {
  if (ms < 10) return `${Math.round(ms * 10) / 10}ms`
  if (ms < 1_000) return `${Math.round(ms)}ms`
  const seconds = ms / 1_000
  if (seconds < 60) return `${Math.floor(seconds * 10) / 10}s`
  const minutes = Math.floor(seconds / 60)
  if (minutes < 60) return `${minutes}m ${Math.floor(seconds % 60)}s`
  const hours = Math.floor(minutes / 60)
  return hours < 48 ? `${hours}h ${minutes % 60}m` : `${Math.floor(hours / 24)}d ${hours % 24}h`
}

/** The time of day of an ISO date, in UTC: `12:31:07.204`. */
export function dayTime(iso: string): string {
  return iso.slice(11, 23)
}

/** `25 %` of 0.25. */
export function percentText(share: number): string {
  return `${Math.round(share * 100)} %`
}
