// Computes how recent the local records of roots are.
import { headsBelow } from '../../../journal/heads-below.ts'
import { IdCursor } from '../id-cursor.ts'
import { versionOf } from '../resume-point.ts'
import type { ReplicaVersion } from '../resume-point.ts'
import type { ReplicationContext } from '../replication-context.ts'

type VersionDeps = Pick<ReplicationContext, 'journal' | 'facts'>

/** The version of a root without records. */
export const emptyVersion: ReplicaVersion = Object.freeze({ epoch: 0, records: 0 })

/** The local version of each root, including its descendants. */
export async function recordVersions(
  deps: VersionDeps,
  rootPaths: readonly string[],
): Promise<ReplicaVersion[]> {
  const cursor = new IdCursor(deps.journal)
  const versions = new Map<string, ReplicaVersion>()
  for (const rootPath of rootPaths.toSorted((a, b) => (`${a}/` < `${b}/` ? -1 : 1))) {
    const prefix = `${rootPath}/`
    const hasDescendants = (await cursor.after(prefix))?.startsWith(prefix) === true
    const below = hasDescendants
      ? await Array.fromAsync(headsBelow(deps.journal, prefix), ({ id }) => id)
      : []
    // The root's new claim may not be applied here yet.
    const own = below.filter((id) => (deps.facts().under(id)?.top ?? rootPath) === rootPath)
    versions.set(rootPath, await combinedVersion(deps, [rootPath, ...own]))
  }
  return rootPaths.map((rootPath) => versions.get(rootPath) ?? emptyVersion)
}

async function combinedVersion({ journal }: VersionDeps, ids: readonly string[]): Promise<ReplicaVersion> {
  const total = { ...emptyVersion }
  for (const id of ids) {
    const { epoch, records } = await streamVersion(journal, id)
    total.epoch = Math.max(total.epoch, epoch)
    total.records += records
  }
  return total
}

export async function streamVersion(journal: VersionDeps['journal'], id: string): Promise<ReplicaVersion> {
  const { seq = 0 } = (await journal.head(id)) ?? {}
  const [last] = seq === 0 ? [] : await journal.read(id, seq, 1)
  return versionOf({ seq, epoch: last?.epoch ?? 0 })
}
