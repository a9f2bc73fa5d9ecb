// Per-thread statistics for one entity type.
import type { Ward } from './activation.ts'

export interface WardFacts {
  readonly name: string
  readonly resident: number
  readonly falling: number
  readonly revived: number
  /** Skipped passivations, by reason. */
  readonly kept: Readonly<Record<string, number>>
}

export function wardFacts({ name, list, falling, revived, kept }: Ward): WardFacts {
  return { name, resident: list.count, falling, revived, kept: Object.fromEntries(kept) }
}
