// The versioned JSON line format of `--json`.
import type { Fault, FaultRecord } from '../../../../runtime/faults/fault.ts'

/** Bump when a field changes or is removed; added fields are compatible. */
export const envelopeSchema = 'troupe.console/v1'

/** The last entry of a stream. */
export interface StreamEnd {
  readonly records: number
  readonly reason: 'complete' | 'cancelled'
}

/** Exactly one of `data`, `end` and `error` is there; a stream is records with `data` and one last `end` or `error`. */
export interface Answer {
  readonly schema: typeof envelopeSchema
  /** Empty for a line that names no command. */
  readonly command: string
  readonly at: string
  readonly status: 'ok' | 'error'
  readonly data?: unknown
  readonly end?: StreamEnd
  readonly error?: FaultRecord
}

export type Content = { readonly data: unknown } | { readonly end: StreamEnd } | { readonly error: Fault }

/** Writes one line, without an end of line. */
export function envelope(command: string, atWallMs: number, content: Content): string {
  const head = { schema: envelopeSchema, command, at: new Date(atWallMs).toISOString() } as const
  const answer: Answer =
    'error' in content
      ? { ...head, status: 'error', error: content.error.toJSON() }
      : { ...head, status: 'ok', ...content }
  // JSON.stringify leaves C1 controls and bidirectional overrides raw, and terminals act on them.
  return JSON.stringify(answer).replaceAll(
    /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
