// Assertions that stay enabled in production.

/** A mistake in Troupe or in its use, not an expected failure; those are Faults. */
export class Bug extends Error {
  static {
    Bug.prototype.name = 'Bug'
  }
}

/**
 * Throws unless the condition holds.
 * @param message evaluated eagerly, so use a constant on hot paths
 * @throws {Bug}
 */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new Bug(message)
}
