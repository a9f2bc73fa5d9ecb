// The healing scenarios on real processes.
import { expect, test } from 'vitest'
import { playScenario } from 'troupe/testing'

test.each(['self-heal', 'voted-upgrade'])('%s passes', { timeout: 900_000 }, async (name) => {
  const { last, promise, mode, lines } = await playScenario(name)
  expect([mode, last], lines.map(({ text }) => text).join('\n')).toEqual(['local', promise])
})
