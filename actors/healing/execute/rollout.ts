// Runs `cluster upgrade` and `cluster rollback` for a voted release, and turns their reports into failures.
import { actionFailed } from './action.ts'
import type { ClusterMember, FaultRecord } from 'troupe'
import type { Loop } from './action.ts'

interface MoveReport {
  readonly moves: readonly { readonly path: string; readonly fault?: FaultRecord | null }[]
  readonly shards: readonly { readonly types: readonly string[]; readonly problem: string | null }[]
}

interface UpgradeReport extends MoveReport {
  readonly failing: readonly string[]
  readonly worse: readonly { readonly definition: string }[]
  readonly slower: readonly string[]
  readonly tried: readonly string[]
  readonly untried: readonly string[]
}

export interface Canary {
  readonly node: string
  /** The share of the roots and shards that then run the newest versions. */
  readonly percent: number
  readonly watchMs: number
}

/** @returns false if versions changed, and none of them has served a request @throws {Fault} `action-failed` */
export async function upgradeTo(
  { app }: Loop,
  { node, percent, watchMs }: Canary,
  signal: AbortSignal,
): Promise<boolean> {
  const input = { canary: node, percent, watch: watchMs, yes: true }
  const report = await app.call<UpgradeReport>('cluster upgrade', input, { signal })
  signal.throwIfAborted()
  const [problem] = [
    ...report.failing.map((name) => `${name} has failed`),
    ...report.worse.map(({ definition }) => `more requests to ${definition} fail than before`),
    ...report.slower.map((operation) => `${operation} is much slower than before`),
    ...problemsOf(report),
  ]
  if (problem !== undefined) throw actionFailed(`After the upgrade of ${node}: ${problem}`)
  return report.untried.length === 0 || report.tried.length > 0
}

/** Converts all state for the oldest running code. @throws {Fault} `action-failed` `definition-unhosted` */
export async function rollBack({ app }: Loop, signal: AbortSignal): Promise<void> {
  const [problem] = problemsOf(await app.call<MoveReport>('cluster rollback', {}, { signal }))
  if (problem !== undefined) throw actionFailed(`The state cannot return to the older release: ${problem}`)
}

/** @throws {Fault} `definition-unhosted` if some state needs a version that no node runs */
export async function canRollBack({ app }: Loop, signal: AbortSignal): Promise<boolean> {
  return problemsOf(await app.call<MoveReport>('cluster rollback', { dryRun: true }, { signal })).length === 0
}

/** The other trusted members, and which of them run a newer or an older version of some definition than the node. */
export function compareVersions(loop: Loop, name: string): Record<'others' | 'newer' | 'older', string[]> {
  const versionsOn = (node: string): Map<string, number> => versionsOf(loop.app.cluster.member(node))
  const isAhead = (one: string, other: string): boolean => {
    const theirs = versionsOn(other)
    return versionsOn(one)
      .entries()
      .some(([definition, version]) => version > (theirs.get(definition) ?? version))
  }
  const others = loop.trustedNodes.filter((other) => other !== name)
  return {
    others,
    newer: others.filter((other) => isAhead(other, name)),
    older: others.filter((other) => isAhead(name, other)),
  }
}

function versionsOf(member: ClusterMember | undefined): Map<string, number> {
  const pairs = (member?.hosts ?? []).map((definition) => definition.split('@'))
  return new Map(pairs.map(([name = '', version]) => [name, Number(version)]))
}

/** A root that may not move at all gets its new code when its own node is replaced. */
function problemsOf({ moves, shards }: MoveReport): string[] {
  return [
    ...shards.flatMap(({ types, problem }) => (problem === null ? [] : [`${types.join(', ')}: ${problem}`])),
    ...moves.flatMap(({ fault }) => (fault?.code === 'move-refused' ? [] : (fault?.message ?? []))),
  ]
}
