// Tests and describes values of unknown type.

/** Any object but a list. */
export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Describes a thrown value in one bounded line. */
export function errorText(error: unknown): string {
  // `fetch` reports every network error as "fetch failed", with the reason as its cause.
  const reason = error instanceof TypeError && error.cause instanceof Error ? error.cause : error
  return (reason instanceof Error && reason.message !== '' ? reason.message : String(error)).slice(0, 500)
}

/** Undefined if the text is not JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
