// Checks a simulated app's states, queries, watches and idempotency keys against its entities.
import { isDeepStrictEqual } from 'node:util'
import { decide } from '../../../../node/apps/access-decision.ts'
import { acceptedFrom, askAccepted, readMessage } from '../../../../node/server/http/client-message.ts'
import { queryFor } from '../../../../node/server/http/query-gateway.ts'
import { encodeReply } from '../../../../node/server/http/value-codec.ts'
import { keepKeysMsDefault } from '../../../../runtime/durable/keys/key-lookup.ts'
import { entryOf } from '../../../../runtime/durable/keys/recent-keys.ts'
import { indexFieldsOf, rowFields } from '../../../../runtime/durable/state/index-fields.ts'
import { commitOf, journalSource } from '../../../../runtime/durable/state/replay.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { entityAt, readLive, readStored, storedEntities } from '../stored-entities.ts'
import { brief } from '../timeline.ts'
import { viewerOf } from '../../../../node/server/http/live/live-gateway.ts'
import type { Commit } from '../../../../runtime/contracts/commit.ts'
import type { ClientFrame } from '../../../../node/client/protocol.ts'
import type { Caller } from '../../../../node/commands/framework/access.ts'
import type { Node } from '../../../../node/node.ts'
import type { Arena } from '../../workloads/story.ts'
import type { SimulatedUsers } from '../simulated-users.ts'

/** Each problem begins with its subject and a colon. @param unindexed types that are known to be incomplete */
export async function checkQueries(arena: Arena, unindexed: readonly string[]): Promise<string[]> {
  const problems: string[] = []
  const indexed = storedEntities(arena).filter(
    ({ definition }) => definition.spec.index !== undefined && !unindexed.includes(definition.name),
  )
  for (const [definition, entities] of Map.groupBy(indexed, (entity) => entity.definition)) {
    const rows = new Map<string, unknown>()
    let after: string | undefined
    do {
      const page = await entities[0]?.node.query(definition, {
        limit: 1_000,
        ...(after !== undefined && { after }),
      })
      for (const { key, fields } of page?.rows ?? []) rows.set(key, fields)
      after = page?.next ?? undefined
    } while (after !== undefined)
    const compared = entities.map(async (entity) => {
      const own = (await readStored(entity)).hasData
        ? rowFields(indexFieldsOf(definition, await readLive(entity)))
        : null
      const row = rows.get(entity.key)
      if (!isDeepStrictEqual(presentIn(own), presentIn(row)))
        problems.push(
          `a query for ${entity.path}: it finds ${brief(row ?? null)}, but the entity has ${brief(own)}`,
        )
    })
    await Promise.all(compared)
  }
  return problems
}

/** Compares the state of each active entity with the one that a restart would give it. */
export async function checkStates(arena: Arena): Promise<string[]> {
  const problems: string[] = []
  for (const entity of storedEntities(arena)) {
    const { node, path, definition } = entity
    const cell = node.runtime.cellAt(path)
    if (!definition.isAtomic || cell === undefined) continue
    // An entity that cannot be loaded is reported as stuck.
    const stored = await readStored(entity).catch(() => undefined)
    const isSettled = cell.atomic?.open === undefined && cell.closedGate === undefined
    if (stored?.hasData !== true || !isSettled || stored.seq !== cell.extrasIfAny?.durable?.seq) continue
    const remedy =
      'Change the state only in events, and keep the time, random values and module variables out of them'
    if (!isDeepStrictEqual(cell.state, stored.state))
      problems.push(
        `${path} has the state ${brief(cell.state)}, but ${brief(stored.state)} after a restart. ${remedy}`,
      )
  }
  return problems
}

export async function checkWatches(arena: Arena, users: SimulatedUsers): Promise<string[]> {
  const problems: string[] = []
  for (const { user, operations, node } of users.sockets)
    for (const { frame, json, isStale } of operations.values()) {
      if (
        node === undefined ||
        (frame.type !== 'watch' && frame.type !== 'watch-query' && frame.type !== 'watch-read')
      )
        continue
      // Transient state may change at every tick, so its watchers are always a little behind.
      if (
        frame.type === 'watch' &&
        node.entityManager.register.get(frame.input.type)?.definition.spec.transient !== undefined
      )
        continue
      if (isStale === true && awaitsUpgrade(arena, node, frame)) continue
      const wanted = await currentValue(arena, node, users.callerOf(user), frame).catch(String)
      if (!isSameJson(json, wanted))
        problems.push(
          `${user}'s watch of ${JSON.stringify(frame.input)}: it shows ${brief(json) || 'nothing'}, not ${brief(wanted)}`,
        )
    }
  return problems
}

/** Old code cannot read a converted entity, so a watch that may depend on one is stale until its node is upgraded. */
function awaitsUpgrade(arena: Arena, node: Node, frame: ClientFrame): boolean {
  const { input: watched } = frame as { input: { type?: string; key?: string } }
  return storedEntities(arena).some(
    ({ path, key, definition: { name, version } }) =>
      (frame.type === 'watch-read' || (watched.type === name && (watched.key ?? key) === key)) &&
      (node.entityManager.register.find(path)?.definition.version ?? version) < version,
  )
}

async function currentValue(arena: Arena, node: Node, caller: Caller, frame: ClientFrame): Promise<unknown> {
  const { input } = frame as { input: { type: string; key: string } }
  if (frame.type === 'watch-query') return await queryFor(node, caller, input)
  if (frame.type === 'watch-read') {
    const read = frame.input as { name: string; input: object }
    return encodeReply(await node.apps.call(read.name, read.input, { caller }), 'exact')
  }
  const path = entityPath({ name: input.type }, input.key)
  let entered: Caller | undefined
  await decide(node, { caller, operation: 'watch', path, onEntry: (now) => (entered = now) })
  const entity = entityAt(arena, path)
  const viewer = viewerOf(node, caller, entered)
  return entity && encodeReply(entity.definition.spec.view?.(await readLive(entity), viewer), 'exact')
}

/** Repeats each acknowledged request that had a key, and then looks for keys that are stored with two changes. */
export async function checkKeys(arena: Arena, users: SimulatedUsers): Promise<void> {
  const { host } = arena.cluster.node('a').node.runtime
  const repeats = users.sockets.flatMap(({ user, keyed }) =>
    keyed.map(async ({ input, reply }) => {
      const request = acceptedFrom(users.callerOf(user).id, readMessage({ ...input }), host)
      if (entityAt(arena, request.path)?.definition.spec.keepKeysMs !== undefined) return
      const again = await askAccepted({ ...request, codec: 'exact' }, undefined).catch(String)
      if (!isSameJson(again, reply))
        arena.flaw(
          `${request.path} answered the key ${input.idempotencyKey} with ${brief(reply)}, and now with ${brief(again)}`,
        )
    }),
  )
  await Promise.all(repeats)
  for (const { path, definition, journal, codec } of storedEntities(arena)) {
    if (!definition.isAtomic || definition.spec.keepKeysMs !== undefined) continue
    const applied = new Map<string | undefined, number>()
    await journalSource(journal, path)('start', (record) => {
      const commit = commitOf(codec, record)
      for (const row of commit.replies ?? []) {
        const entry = entryOf(row)
        if (entry === undefined || !('reply' in entry)) continue
        const { expiresMs = Infinity } = entry
        const earlierMs = applied.get(entry.id)
        // A completed step releases its key, by storing it again as a brief one.
        const isApplied = record.kind === 'commit' && (entry.isBrief !== true || hasEffect(commit))
        // After a skip, a key may have expired before its second use.
        if (isApplied && earlierMs !== undefined && expiresMs - keepKeysMsDefault <= earlierMs)
          arena.flaw(`${path} applied the key ${row[0]} twice`)
        applied.set(entry.id, expiresMs)
      }
    })
  }
}

function hasEffect({ events = [], sent = [], cause }: Commit): boolean {
  return events.length > 0 || sent.length > 0 || cause !== undefined
}

/** An index does not tell null from undefined. */
function presentIn(fields: unknown): object {
  return Object.fromEntries(Object.entries(fields ?? {}).filter(([, value]) => (value ?? null) !== null))
}

function isSameJson(...values: [unknown, unknown]): boolean {
  const [one, other] = JSON.parse(JSON.stringify(values)) as unknown[]
  return isDeepStrictEqual(one, other)
}
