// The cluster version: the command set and semantics that all members support.
import type { Command } from '../commands/command.ts'
import type { StateTables } from './state-tables.ts'

/**
 * The highest version this build supports. Increment it for each new command or change in semantics; a changed
 * handler must keep its old behaviour while `StateTables.language` is lower.
 */
export const supportedClusterVersion = 3

/** From this version on, every member looks up archived idempotency keys. */
export const keyArchiveVersion = 3

/** The version that introduced each command; default 1. */
const since: Readonly<Partial<Record<Command['type'], number>>> = {
  journal: 2,
  replicas: 2,
  'accept-loss': 2,
  'place-type': 3,
  shift: 3,
}

/** The lowest version that supports a command. */
export function requiredVersionOf({ type }: Pick<Command, 'type'>): number {
  return since[type] ?? 1
}

/**
 * After a join, raises the version to the highest that all members support; older builds can then never join. Not
 * called on departures, since the node may return with its old build.
 */
export function raiseClusterVersion(tables: StateTables): void {
  const supported = [...tables.members.all()].map(({ speaks }) => speaks)
  if (supported.length > 0) tables.language = Math.max(tables.language, Math.min(...supported))
}
