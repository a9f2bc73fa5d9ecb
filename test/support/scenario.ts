// Plays a scenario in a test.
import { playScenario } from 'troupe/testing'
import { expect } from 'vitest'

/** Fails with the scenario's timeline and last line unless it keeps its promise. */
export async function expectKept(...order: Parameters<typeof playScenario>): ReturnType<typeof playScenario> {
  const played = await playScenario(...order)
  const timeline = played.lines.map(({ atMs, text }) => `${Math.round(atMs)} ms: ${text}`)
  const report = [...timeline, `Result: ${played.last}`, `Promise: ${played.promise}`].join('\n')
  expect(played.isKept, report).toBe(true)
  return played
}
