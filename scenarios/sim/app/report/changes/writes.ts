// The changes of state that the rules for a wrong change examine.
import type { Change } from '../fields.ts'
import type { Focus } from '../focus.ts'
import type { Handled, Message, Sent } from '../recording.ts'

/** A line has a usual effect if it has made at least this many changes with that effect, and this share of all. */
export const usual = { count: 3, share: 0.7 }

export interface WrongChange {
  readonly handled: Handled
  /** Undefined if a change is missing. */
  readonly change: Change | undefined
  readonly place: string | undefined
  readonly reason: string
  /** Its evidence is in the change itself. Any other change may only be the result of a mistake elsewhere. */
  readonly isSelfEvident?: boolean
}

export interface Write {
  readonly handled: Handled
  readonly change: Change
  readonly place: string | undefined
  /** By how much it has changed a number. */
  readonly step: number
}

export interface Writes {
  readonly all: readonly Write[]
  /** Those of the subject. */
  readonly own: readonly Write[]
  readonly handled: readonly Handled[]
  readonly sent: readonly Sent[]
  readonly focus: Focus
}

export type Rule = (writes: Writes) => WrongChange | undefined

export function has({ payload }: Message, value: string): boolean {
  return payload.values().some((one) => one === value)
}

export function byField(writes: readonly Write[]): Write[][] {
  return [...Map.groupBy(writes, ({ handled, change }) => `${handled.to} ${change.field}`).values()]
}
