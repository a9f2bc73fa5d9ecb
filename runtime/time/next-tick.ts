// Aligns periodic timers, because waking an idle process costs more than most of their work.

/** The next multiple of `everyMs`. Timers whose intervals divide each other then fire together. */
export function nextTickMs(nowMs: number, everyMs: number): number {
  // A clock that is read just before a multiple must not return that one again.
  return (Math.floor((nowMs + 0.001) / everyMs) + 1) * everyMs
}
