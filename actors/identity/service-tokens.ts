// Numbers the service tokens that share a name, so that a new one inherits nothing from an earlier one.
import type { Change, Records, TokenRecord } from './records.ts'

export const servicePrefix = 'token:'
/** A token with a shorter life is meant to expire. */
const longLifeMs = 28 * 86_400_000
/** An expired token stays reported for this long, so that its alert does not end just as its client begins to fail. */
const overdueMs = 14 * 86_400_000

/** The generation of the newest valid service token of this name, or else of the next one. */
export function serviceGeneration(records: Records, name: string, nowMs: number): number {
  const valid = named(records, name).filter(({ expiresAt }) => expiresAt > nowMs)
  if (valid.length === 0) return nextGeneration(records, name)
  return Math.max(...valid.map(({ generation = 0 }) => generation))
}

export function nextGeneration(records: Records, name: string): number {
  const counted = Number(records.removedUsers.get(servicePrefix + name) ?? 0)
  return Math.max(counted, ...named(records, name).map(({ generation = 0 }) => generation + 1))
}

/** The service token that an operator must replace first. A later one of the same name counts as its replacement. */
export function nextExpiry({ tokens }: Records, nowMs: number): TokenRecord | undefined {
  const byExpiry = tokens.having('service').toSorted((a, b) => a.expiresAt - b.expiresAt)
  const latest = new Map(byExpiry.map((token) => [token.name, token]))
  return byExpiry.find(
    (token) =>
      latest.get(token.name) === token &&
      token.expiresAt > nowMs - overdueMs &&
      token.expiresAt - token.createdAt >= longLifeMs,
  )
}

/** Deletes a token. A service token leaves its count behind. */
export function deletion(records: Records, { id, name, user, tenant }: TokenRecord): Change[] {
  if ((user ?? tenant) !== undefined) return [['tokens', id]]
  return [
    ['tokens', id],
    ['removedUsers', servicePrefix + name, nextGeneration(records, name)],
  ]
}

function named({ tokens }: Records, name: string): TokenRecord[] {
  return tokens.having(`service ${name}`)
}
