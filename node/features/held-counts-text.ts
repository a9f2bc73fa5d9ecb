// Says how much work a node holds, in the same words for the doctor and the inspector.
import type { HeldCounts } from './work-hold.ts'

export function heldCountsText({ timers, dueTimers, messages, isPartial }: HeldCounts): string {
  const bound = isPartial ? 'at least ' : ''
  return `Timers, steps and schedules: ${bound}${timers}, of which ${dueTimers} due. Reliable messages: ${bound}${messages}`
}
