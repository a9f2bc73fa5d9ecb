// Converts a thrown value to the Error that libp2p's `abort` requires.

export function thrownError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown))
}
