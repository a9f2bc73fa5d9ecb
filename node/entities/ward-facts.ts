// Per-thread statistics for one entity type.
import type { ActivationLru } from './activation.ts'

export interface ActivationStats {
  readonly name: string
  readonly resident: number
  readonly falling: number
  readonly revived: number
  /** Skipped passivations, by reason. */
  readonly kept: Readonly<Record<string, number>>
}

export function activationStats({ name, list, falling, revived, kept }: ActivationLru): ActivationStats {
  return { name, resident: list.count, falling, revived, kept: Object.fromEntries(kept) }
}
