// A possible cause of a failed seed: something that is allowed, but often explains a failure.
import type { Handled, Recorded, Recording } from '../recording.ts'

export interface Suspicion {
  /** Where to look: a file and line, or a step. */
  readonly place: string | undefined
  readonly text: string
  readonly advice: string
  /** The actors that it concerns. */
  readonly actors: readonly string[]
  /** Its events in the history. */
  readonly evidence: readonly Recorded[]
  /** The change of state that should not have happened, or not like this. */
  readonly wrongChange?: Handled | undefined
  /** A line for the history, since a loss leaves no event. Its time is when the loss first shows. */
  readonly loss?: { readonly atMs: number; readonly text: string }
  /** From 1, for what correct apps do too, to 3, for what is almost always a mistake. Below 1, it must account for the failure's values. */
  readonly weight: number
}

export type TimeText = (atMs: number) => string

export type Finder = (recording: Recording, time: TimeText) => Generator<Suspicion>

export function typeOf(path: string): string {
  return path.split('/', 1).join('')
}

export function keyOf(path: string): string {
  return path.slice(path.indexOf('/') + 1)
}
