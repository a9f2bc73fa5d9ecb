// Reads from a response how long its API wants the client to wait.
import { valueAt } from '../../data/json.ts'
import type { Reply } from './client.ts'

/** A reset above these values is a time since 1970, and not a number of seconds from now. */
const epochSecondsStart = 1e9
const epochMsStart = 1e12
/** The Date header has whole seconds, so a smaller difference says nothing about the clocks. */
const clockToleranceMs = 2000

export function retryAfterMs(headers: Headers): number | undefined {
  return delayMsOf(headers.get('retry-after'), headers)
}

/** Undefined unless the request was refused for a spent quota, and the response says when the quota returns. */
export function quotaDelayMs({ status, headers, text }: Reply): number | undefined {
  if (![200, 403, 429].includes(status)) return undefined
  const field = (name: string, letter: string): string | undefined =>
    headers.get(`x-ratelimit-${name}`) ??
    headers.get(`x-rate-limit-${name}`) ??
    headers.get(`ratelimit-${name}`) ??
    new RegExp(`\\b(?:${name}|${letter})=(\\d+)`).exec(headers.get('ratelimit') ?? '')?.[1]
  const remaining = field('remaining', 'r')
  const isSpent = remaining === undefined ? status === 429 : Number(remaining) === 0
  if (status === 200 && !(isSpent && hasOnlyErrors(text))) return undefined
  return retryAfterMs(headers) ?? (isSpent ? delayMsOf(field('reset', 't'), headers) : undefined)
}

/** GraphQL refuses a request with status 200. */
function hasOnlyErrors(text: string): boolean {
  try {
    const document: unknown = JSON.parse(text)
    const errors = valueAt(document, 'errors')
    return (
      Array.isArray(errors) &&
      errors.length > 0 &&
      Object.entries(document as object).every(
        ([name, value]) => value === null || ['errors', 'extensions'].includes(name),
      )
    )
  } catch {
    // The listing reports invalid JSON.
    return false
  }
}

function delayMsOf(text: string | null | undefined, headers: Headers): number | undefined {
  if (!text) return undefined
  let atMs = Date.parse(text)
  if (/^\d+(\.\d+)?$/.test(text)) {
    const number = Number(text)
    if (number < epochSecondsStart) return number * 1000
    atMs = number < epochMsStart ? number * 1000 : number
  }
  const serverMs = Date.parse(headers.get('date') ?? '')
  const nowMs = Math.abs(serverMs - Date.now()) > clockToleranceMs ? serverMs : Date.now()
  // A reset that has just passed may have been rounded down.
  return Number.isNaN(atMs) ? undefined : Math.max(atMs - nowMs, 500)
}
