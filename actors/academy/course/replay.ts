// The record of a check, which the browser plays back.
import type { View } from '../avatar/protocol.ts'

/** Steps in the replay of a lesson check. A longer one keeps its end. */
export const replayFramesMax = 200

/** One thing that happened in a private room, and the state after it. */
export interface Frame extends Pick<View, 'node' | 'location' | 'items'> {
  readonly kind: 'event' | 'action' | 'print' | 'state' | 'crash' | 'restart' | 'move' | 'passed' | 'failed'
  readonly text: string
  /** The sender of an event, or the receiver of an action. */
  readonly other?: string | undefined
  /** Since the start of the scene. */
  readonly atMs: number
  /** JSON, cut if it is long. */
  readonly memory: string
  readonly timers: readonly string[]
  readonly inventory: readonly string[]
}

/** Whether the world has sent an event, such as `onHear`. A call of an ordinary function is none. */
export function hasEvents(frames: readonly Frame[]): boolean {
  return frames.some(({ kind, text }) => kind === 'event' && /^on[A-Z]/.test(text))
}
