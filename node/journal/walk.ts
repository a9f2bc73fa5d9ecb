// The one walk over the entities that a journal stores. It activates nothing, and claims and writes no record.
import { journalSource, rebuildState } from '../../runtime/durable/state/replay.ts'
import { decodeKey } from '../../runtime/contracts/entity-key.ts'
import type { Journal, JournalHead, WakeTime } from '../../runtime/contracts/journal.ts'
import type { ActorDefinition } from '../../runtime/definitions/definition.ts'
import type { Durability } from '../../runtime/durable/durable-context.ts'
import type { Replay, StoredActor } from '../../runtime/durable/state/replay.ts'

const wakesPerPage = 1_000

export interface HeadPage {
  /** In the order of their paths, without those that are deleted. */
  readonly heads: readonly JournalHead[]
  /** The path after which the next page begins; null on the last page. A path stays valid when entities move. */
  readonly next: string | null
}

const pageHeads = 256

/** @param prefix `TYPE/`, or empty for all paths */
export async function headPage(journal: Journal, prefix: string, after: string = prefix): Promise<HeadPage> {
  const listed = await journal.heads(after === '' ? undefined : after, pageHeads)
  const heads = listed.filter(({ id }) => id.startsWith(prefix))
  const next = heads.length < listed.length ? null : (heads.at(-1)?.id ?? null)
  return { heads: heads.filter(({ isEnded }) => !isEnded), next }
}

/** The one page of these paths. */
export async function headsAt(journal: Journal, paths: readonly string[], after = ''): Promise<HeadPage> {
  const heads = await Promise.all(paths.filter((path) => path > after).map((path) => journal.head(path)))
  return { heads: heads.filter((head): head is JournalHead => head?.isEnded === false), next: null }
}

/** The sorted paths with this prefix that are due to be woken by `untilMs`, on any node of a shared journal. */
export async function duePaths(journal: Journal, prefix: string, untilMs: number): Promise<string[]> {
  const paths = new Set<string>()
  for (let page: readonly WakeTime[] | undefined; page === undefined || page.length === wakesPerPage;) {
    page = await journal.wakes(untilMs, wakesPerPage, page?.at(-1), true)
    for (const { id } of page) if (id.startsWith(prefix)) paths.add(id)
  }
  return [...paths].toSorted()
}

/** Visits every path that exists throughout the walk. It is no snapshot. */
export async function* walkHeads(journal: Journal, prefix: string): AsyncGenerator<readonly JournalHead[]> {
  for (let after: string | null = prefix; after !== null;) {
    const page: HeadPage = await headPage(journal, prefix, after)
    if (page.heads.length > 0) yield page.heads
    after = page.next
  }
}

/** Undefined for a root without a slash, a descendant or a stream of keys. */
export function entityKeyOf(path: string): string | undefined {
  return path.includes('/') ? decodeKey(path.slice(path.indexOf('/') + 1)) : undefined
}

export function storedEntity(definition: ActorDefinition, id: string): StoredActor {
  return { definition, id, fresh: () => definition.spec.state?.(entityKeyOf(id)) }
}

/** An entity's committed state as a definition reads it. @throws {Fault} those of `rebuildState` */
export function readEntity(
  { journal, codec }: Durability,
  entity: StoredActor,
  head?: JournalHead,
): Promise<Replay> {
  return rebuildState(entity, codec, journalSource(journal, entity.id, head))
}
