// Polls a move's progress and forwards cancellation to the source node.
import type { Alarm, Clock } from '../../../runtime/clock.ts'
import type { CancelSignal } from '../../../runtime/cancel-signal.ts'
import type { Stand } from './course.ts'

/** Poll interval. */
export const followEveryMs = 200

export interface Following {
  /** Cancels the move. A move that has already committed still succeeds. */
  readonly signal?: CancelSignal | undefined
  /** Called periodically with the bytes transferred. */
  readonly progress?: ((done: number, all: number) => void) | undefined
}

/** Access to the source node. Methods must not throw. */
export interface Followed {
  readonly clock: Clock
  recall(): void
  look(): Promise<Stand | undefined>
}

/** Awaits a move and passes its result through unchanged. */
export async function follow<T>(
  move: Promise<T>,
  { signal, progress }: Following,
  { clock, recall, look }: Followed,
): Promise<T> {
  let alarm: Alarm | undefined
  let isOver = false
  const lookSoon = (): void => {
    alarm = clock.alarm(clock.now() + followEveryMs, () => {
      void look().then((stand) => {
        if (isOver) return
        if (stand !== undefined && stand.all > 0) progress?.(stand.done, stand.all)
        lookSoon()
      })
    })
  }
  if (progress !== undefined) lookSoon()
  signal?.addEventListener('abort', recall, { once: true })
  try {
    return await move
  } finally {
    isOver = true
    alarm?.cancel()
    signal?.removeEventListener('abort', recall)
  }
}
