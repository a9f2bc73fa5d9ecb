// Regression seeds, each of which once violated a guarantee.
import { expect, test } from 'vitest'
import { checkHistory } from './checker.ts'
import { ClusterSimulation } from './simulation.ts'

test.each([
  [2055, 'a node that was removed sent on, as a new member, what had come before it knew'],
  [5002, 'the same with an ask that had waited there since the node before it was lost'],
  [6115, 'what such a node sent on had been to one of its threads'],
  [6074, 'a name was claimed by a number that the process got while it waited, and nobody started its root'],
  [1025, 'what had waited for a link was answered before the link could carry an answer'],
  [7060, 'what came back from a node waited behind what had come after it'],
  [2109, 'two nodes waited behind each other for their markers to come back'],
])('seed %i: %s', async (seed) => {
  const simulation = new ClusterSimulation({ seed })
  await simulation.run()
  expect(checkHistory(simulation)).toEqual([])
  await simulation.close()
})
