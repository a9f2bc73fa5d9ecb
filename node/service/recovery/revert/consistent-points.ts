// Chooses for each entity the record to return to, so that each transaction is kept whole or undone whole.
//
// The parts of a transaction are written one after the other, and by different clocks, so a time can fall between them.
// Such a transaction is kept: the entities that lack their part move forward to it. That may take them past parts of other
// transactions, which are then kept too. Moving forward needs only later records, and journals delete the earlier ones.
import type { EntityTrace, TransactionPart } from './entity-trace.ts'

export interface TracedEntity extends EntityTrace {
  readonly path: string
  /** The last record up to the time. */
  readonly seq: number
  /** The entity's last record before any trace was read. */
  readonly knownSeq: number
  /** Records before the trace are deleted, or were not read. */
  readonly lacksStart: boolean
  /** Up to where the trace is complete: the present, a cut of the backup, or a gap in that cut. */
  readonly reach: 'present' | 'cut' | 'gap'
}

/** The record that each entity returns to, by path. */
export type Points = ReadonlyMap<string, number>

/** What the revert undoes on one side only. */
export interface Crossing {
  readonly kind: 'transaction' | 'message'
  /** The ID of the transaction, or the name or number of the message. */
  readonly name: string
  readonly undoneIn: string
  readonly staysIn: string
}

export function consistentPoints(entities: readonly TracedEntity[]): Points {
  const points = new Map(entities.map(({ path, seq }) => [path, seq]))
  const byPath = new Map(entities.map((entity) => [entity.path, entity]))
  const all = entities.flatMap((entity) => entity.parts.map((part) => ({ entity, part })))
  const transactions = Map.groupBy(all, ({ part }) => part.id)
  const kept = new Set<string>()
  for (const { entity, part } of all.filter((one) => hasCommitted(one.part))) {
    const hasUntracedPart = (path: string): boolean =>
      wouldShow(byPath.get(path), entity, part) &&
      transactions.get(part.id)?.every((one) => one.entity.path !== path) === true
    if (part.seq <= entity.seq || part.others.some(hasUntracedPart)) kept.add(part.id)
  }
  // The loop also visits the IDs that it adds.
  for (const id of kept) {
    for (const { entity, part } of transactions.get(id) ?? []) {
      if (part.outcome === 'unchanged' || part.seq <= (points.get(entity.path) ?? 0)) continue
      points.set(entity.path, part.seq)
      for (const passed of entity.parts)
        if (passed.seq < part.seq && hasCommitted(passed)) kept.add(passed.id)
    }
  }
  return points
}

/** Whether the other's part of the transaction, if it is not in its trace, must come before that trace. */
function wouldShow(other: TracedEntity | undefined, entity: TracedEntity, part: TransactionPart): boolean {
  if (other?.lacksStart !== true) return false
  return other.reach === 'present'
    ? part.seq <= entity.knownSeq
    : other.reach === 'cut' && entity.reach !== 'present'
}

/**
 * The entities that must stay as they are, because a transaction that they would undo ties them to an entity that cannot
 * be reverted. @returns that entity for each
 */
export function blockedEntities(
  entities: readonly TracedEntity[],
  points: Points,
  failed: Iterable<string>,
): Map<string, string> {
  const ties = entities.flatMap((entity) =>
    undoneParts(entity, points).flatMap(({ id, others }) =>
      [entity.path, ...others].map((path) => ({ id, path })),
    ),
  )
  const [byPath, byId] = [Map.groupBy(ties, ({ path }) => path), Map.groupBy(ties, ({ id }) => id)]
  const selected = new Set(entities.map(({ path }) => path))
  const causes = new Map(Array.from(failed, (path) => [path, path]))
  // The loop also visits the entities that it adds.
  for (const [blocked, cause] of causes) {
    for (const { path } of (byPath.get(blocked) ?? []).flatMap(({ id }) => byId.get(id) ?? []))
      if (selected.has(path) && !causes.has(path)) causes.set(path, cause)
  }
  return new Map([...causes].filter(([path, cause]) => path !== cause))
}

/** Includes a message between two reverted entities that was on its way at the time. */
export function* crossingsOf(reverted: readonly TracedEntity[], points: Points): Generator<Crossing> {
  const paths = new Set(reverted.map(({ path }) => path))
  const isUndone = (path: string, { seq }: { seq: number }): boolean => seq > (points.get(path) ?? 0)
  const sends = new Map(
    reverted.flatMap(({ path, sent }) => sent.map((one) => [`${path} ${one.to} ${one.number}`, one])),
  )
  for (const entity of reverted) {
    const { path } = entity
    for (const { id, others } of undoneParts(entity, points))
      for (const other of others)
        if (!paths.has(other)) yield { kind: 'transaction', name: id, undoneIn: path, staysIn: other }
    for (const { to, name } of entity.sent.filter((one) => isUndone(path, one)))
      if (!paths.has(to)) yield { kind: 'message', name, undoneIn: path, staysIn: to }
    for (const receipt of entity.handled) {
      const { from, number } = receipt
      const send = sends.get(`${from} ${path} ${number}`)
      if (send === undefined && paths.has(from)) continue
      const isSendUndone = send !== undefined && isUndone(from, send)
      if (isSendUndone === isUndone(path, receipt)) continue
      const [undoneIn, staysIn] = isSendUndone ? [from, path] : [path, from]
      yield { kind: 'message', name: send?.name ?? `number ${number}`, undoneIn, staysIn }
    }
  }
}

function undoneParts({ path, parts }: TracedEntity, points: Points): TransactionPart[] {
  return parts.filter((part) => hasCommitted(part) && part.seq > (points.get(path) ?? 0))
}

function hasCommitted({ outcome }: TransactionPart): boolean {
  return outcome === 'decided' || outcome === 'committed'
}
