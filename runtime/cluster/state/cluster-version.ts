// The cluster version, which users know as the format level: the commands and stored formats that all members support.
import { newestFormatLevel } from '../../contracts/format-level.ts'
import type { Command, Join } from '../commands/command.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { Member } from './member.ts'
import type { StateTables } from './state-tables.ts'

/** A changed command handler must keep its old behaviour while `StateTables.formatLevel` is lower. */
export const supportedClusterVersion: number = newestFormatLevel

/** Up to this version, that of 0.2.0, joins alone raise the version, and migrate the state. */
export const joinedLevelMax = 3

/** The version that introduced each command; default 1. */
const since: Readonly<Partial<Record<Command['type'], number>>> = {
  journal: 2,
  replicas: 2,
  'accept-loss': 2,
  'place-type': 3,
  shift: 3,
  finalize: 3,
  pin: 6,
  baselines: 7,
  'expect-back': 7,
  stopping: 7,
  'end-hold': 7,
  behind: 8,
  'keep-drain': 9,
  undrain: 9,
  retire: 9,
}

/** The lowest version that supports a command. */
export function requiredVersionOf({ type }: Pick<Command, 'type'>): number {
  return since[type] ?? 1
}

/**
 * After a join, raises the version to the highest that all members declare; older builds can then never join. Not
 * called on departures, since the node may return with its old build.
 */
export function raiseClusterVersion(tables: StateTables): void {
  const supported = [...tables.members.all()].map(({ supportedLevel }) => supportedLevel)
  if (supported.length > 0) tables.formatLevel = Math.max(tables.formatLevel, Math.min(...supported))
}

/** A node declares no more than its cluster uses, because the last join would otherwise end the chance to roll back. */
export function declaredVersion({ formatLevel, lastMember }: ClusterFacts): number {
  if (lastMember === 0) return supportedClusterVersion
  return Math.min(supportedClusterVersion, Math.max(joinedLevelMax, formatLevel))
}

const fencePrefix = 'fence-'

/**
 * Version 0.2.0 skips `finalize`, and learns the version from joins alone. One of these for each member takes its
 * replica to the new version, at which it stops. It stores their addresses. Later releases ignore them.
 */
export function fenceFor({ number, peer, name, kind, addresses }: Member, supportedLevel: number): Join {
  const uid = `${fencePrefix}${number}`
  return { type: 'join', peer, uid, name, kind, addresses, labels: [], hosts: [], atMs: 0, supportedLevel }
}

export function isFence({ uid }: Join): boolean {
  return uid.startsWith(fencePrefix)
}
