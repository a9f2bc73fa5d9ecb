// The cluster version: the command set and semantics that all members support.
import type { Command } from './command.ts'
import type { Ledger } from './ledger.ts'

/**
 * The highest version this build supports. Increment it for each new command or change in semantics; a changed
 * handler must keep its old behaviour while `StateTables.language` is lower.
 */
export const languageKnown = 1

/** The version that introduced each command; default 1. */
const since: Readonly<Partial<Record<Command['type'], number>>> = {}

/** The lowest version that supports a command. */
export function languageOf({ type }: Pick<Command, 'type'>): number {
  return since[type] ?? 1
}

/**
 * After a join, raises the version to the highest that all members support; older builds can then never join. Not
 * called on departures, since the node may return with its old build.
 */
export function raiseLanguage(ledger: Ledger): void {
  const spoken = [...ledger.roster.all()].map(({ speaks }) => speaks)
  if (spoken.length > 0) ledger.language = Math.max(ledger.language, Math.min(...spoken))
}
