// Carries the objects that occur twice in a subtree, as in an actor's state and its arguments, through a move.
import { findSharedObjects, restoreSharedObjects } from '../durable/state/shared-objects.ts'
import type { Captured } from './captured.ts'

export function withSharedObjects(captured: Captured): Captured {
  try {
    return { ...captured, shared: findSharedObjects(valuesOf(captured)) }
  } catch {
    // A getter has thrown, which the codec reports with its path.
    return captured
  }
}

/** @param captured as it was deserialized; its values are changed in place */
export function withRestoredObjects(captured: Captured): Captured {
  for (const { state, durable } of captured.cells) restoreSharedObjects(state, durable?.shared)
  if (captured.shared === undefined) return captured
  const values = valuesOf(captured)
  restoreSharedObjects(values, captured.shared)
  return { ...captured, cells: captured.cells.map((cell, index) => Object.assign({}, cell, values[index])) }
}

function valuesOf({ cells }: Captured): object[] {
  return cells.map(({ state, args }) => ({ state, args }))
}
