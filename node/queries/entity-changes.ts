// Lists the entities of a type that have changed since a position.
//
// Journals only say which paths have new records; the walk reads the states, from their owners. A position has the tip
// of each member's journal, taken before any state is read, so a concurrent write is listed again by the next call.
// Compaction keeps the last record of every path, so it hides no change.
//
// A restore or a release changes states without a new record. Both load the definition again, so a position names each
// member's loaded definition by a random id. If the ids differ, every entity is listed.
import { randomUUID } from 'node:crypto'
import { isTrusted } from '../../runtime/cluster/state/member.ts'
import { Fault } from '../../runtime/fault.ts'
import { formatLevels, requireFormatLevel } from '../../runtime/format-level.ts'
import { retryOn } from '../../runtime/messaging/retry.ts'
import { entityKeyOf } from '../journal/walk.ts'
import type { ActorDefinition } from '../../runtime/definition.ts'
import type { EntityPage, EntityWalk, WalkDeps } from './entity-walk.ts'

const pageRecords = 256
/** With more changed entities than this, listing all needs less memory. */
const rememberedPaths = 250_000

export type EntityChange =
  /** Every entity follows, so the reader discards those that it has. */
  | { readonly reset: true }
  | { readonly key: string; readonly state: unknown }
  | { readonly key: string; readonly deleted: true }
  /** The last item. */
  | { readonly position: string }

export interface ChangedPathsRequest {
  readonly type: string
  /** Without it, `next` is the journal's tip. */
  readonly from?: number
}

interface ChangedPaths {
  readonly loadId: string
  readonly paths: readonly string[]
  readonly next: number
}

export class EntityChanges {
  readonly #deps: WalkDeps
  readonly #walk: EntityWalk
  readonly #loadIds = new WeakMap<ActorDefinition, string>()

  constructor(deps: WalkDeps, walk: EntityWalk) {
    this.#deps = deps
    this.#walk = walk
  }

  /** @param since `start`, or an earlier position @throws {Fault} `position-invalid`, and those of the walk */
  async *since(type: string, since: string): AsyncGenerator<EntityChange> {
    const { host } = this.#deps
    this.#walk.definitionOf(type)
    const before = parsePosition(since)
    const { paths, position } = await retryOn(host.clock, () => this.#scan(type, before), {})
    if (paths === undefined) {
      yield { reset: true }
      yield* this.#read(type, undefined)
    } else while (paths.length > 0) yield* this.#read(type, paths.splice(0, pageRecords))
    yield { position }
  }

  async ownPaths({ type, from }: ChangedPathsRequest): Promise<ChangedPaths> {
    const { definition } = this.#deps.types.get(type) ?? {}
    const journal = this.#deps.host.durability?.journal
    // Such a member owns no entity of this type.
    if (definition === undefined || journal === undefined) return { loadId: '', paths: [], next: 1 }
    const loadId = this.#loadIds.get(definition) ?? randomUUID()
    this.#loadIds.set(definition, loadId)
    if (from === undefined) {
      await journal.refreshTip?.()
      return { loadId, paths: [], next: Math.max(1, journal.tip) }
    }
    const { records, next } = await journal.feed(from, { countMax: pageRecords })
    return { loadId, paths: records.map(({ id }) => id).filter((id) => id.startsWith(`${type}/`)), next }
  }

  /** Without `paths`, any entity may have changed. */
  async #scan(
    type: string,
    before: ReadonlyMap<string, number>,
  ): Promise<{ paths?: string[]; position: string }> {
    const { host } = this.#deps
    const cluster = this.#deps.cluster()
    if (cluster !== undefined)
      requireFormatLevel(
        { formatLevel: host.formatLevel() },
        formatLevels.entityWalk,
        `list the changes of "${type}"`,
      )
    const ask = async (member: number, request: ChangedPathsRequest): Promise<ChangedPaths> =>
      cluster === undefined || member === cluster.member
        ? await this.ownPaths(request)
        : ((await cluster.call(member, 'changedPaths', request)) as ChangedPaths)
    const members = cluster ? [...cluster.facts.members()].filter(isTrusted).map(({ number }) => number) : [0]
    const all = await Promise.all(
      Array.from(members, async (member) => ({ member, ...(await ask(member, { type })) })),
    )
    const tips = all.filter(({ loadId }) => loadId !== '')
    const position = ['v1', ...tips.map(({ loadId, next }) => `${loadId}.${next}`)].join('_')
    if (before.size === 0 || before.size !== tips.length || tips.some(({ loadId }) => !before.has(loadId)))
      return { position }
    const paths = new Set<string>()
    for (const { member, loadId, next: tip } of host.durability?.journal.isShared ? tips.slice(0, 1) : tips) {
      let from = before.get(loadId) ?? 1
      if (from > tip) return { position }
      while (from < tip) {
        const page = await ask(member, { type, from })
        for (const path of page.paths) paths.add(path)
        if (page.loadId !== loadId || paths.size > rememberedPaths) return { position }
        from = page.next
      }
    }
    return { paths: [...paths].toSorted(), position }
  }

  async *#read(type: string, paths: readonly string[] | undefined): AsyncGenerator<EntityChange> {
    const missing = new Set(paths)
    for (let after: string | undefined | null; after !== null;) {
      const page: EntityPage = await this.#walk.page({ type, paths, after, withStates: true })
      for (const { path, key, state, fault } of page.entities) {
        if (fault !== undefined) throw Fault.from(fault)
        missing.delete(path)
        yield { key, state }
      }
      after = page.next
    }
    for (const key of Array.from(missing, entityKeyOf)) if (key !== undefined) yield { key, deleted: true }
  }
}

/** The tips by load id. */
function parsePosition(text: string): Map<string, number> {
  if (!/^(start|v1(_[\da-f-]{36}\.[1-9]\d{0,15})*)$/.test(text))
    throw new Fault('position-invalid', 'Cannot list the changes: the position is malformed', {
      hint: 'Give "start", or the position in the last line of an earlier export.',
    })
  return new Map(Array.from(text.matchAll(/_([^.]+)\.(\d+)/g), ([, id = '', tip]) => [id, Number(tip)]))
}
